---
- name: Reload Dovecot
  ansible.builtin.systemd:
    name: dovecot
    state: reloaded
