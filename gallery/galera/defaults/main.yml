---
galera_settings: default
galera_addresses: "{{ groups['galera'] | map('extract', hostvars, 'testbed_address') }}"
