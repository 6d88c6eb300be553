---
- name: Restart PostgreSQL
  ansible.builtin.systemd:
    name: postgresql@15-main
    state: restarted
