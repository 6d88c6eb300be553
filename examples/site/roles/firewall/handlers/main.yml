---
- name: Reload the firewall
  ansible.builtin.systemd:
    name: nftables
    state: reloaded
