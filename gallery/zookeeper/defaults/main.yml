---
zookeeper_tick_ms: 400 # Debian's is 2000
zookeeper_addresses: "{{ groups['zookeeper'] | map('extract', hostvars, 'testbed_address') }}"
