---
rabbitmq_addresses: "{{ groups['rabbitmq'] | map('extract', hostvars, 'testbed_address') }}"
