---
sentinel_min_replicas: 0
sentinel_addresses: "{{ groups['sentinel'] | map('extract', hostvars, 'testbed_address') }}"
