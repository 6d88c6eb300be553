---
nats_sync_interval: 2m # the server's default
nats_addresses: "{{ groups['nats'] | map('extract', hostvars, 'testbed_address') }}"
