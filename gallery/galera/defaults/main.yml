---
galera_settings: default
galera_flush_log_at_commit: 1
galera_addresses: "{{ groups['galera'] | map('extract', hostvars, 'testbed_address') }}"
