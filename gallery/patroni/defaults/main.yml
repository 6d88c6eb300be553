---
patroni_synchronous_mode: "off"
patroni_bin_dir: /usr/lib/postgresql/15/bin
patroni_addresses: "{{ groups['patroni'] | map('extract', hostvars, 'testbed_address') }}"
