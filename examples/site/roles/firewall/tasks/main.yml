---
- name: Install nftables
  ansible.builtin.apt:
    name: nftables
    cache_valid_time: 3600

- name: Write the rules
  ansible.builtin.template:
    src: nftables.conf.j2
    dest: /etc/nftables.conf
    mode: "0644"
    validate: /usr/sbin/nft --check --file %s
  notify: Reload the firewall

- name: Start the firewall, also at boot
  ansible.builtin.systemd:
    name: nftables
    state: started
    enabled: true
