---
- name: Restart keepalived
  ansible.builtin.systemd:
    name: keepalived
    state: restarted
    daemon_reload: true
