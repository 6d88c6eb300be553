---
- name: Reload nginx
  ansible.builtin.systemd:
    name: nginx
    state: reloaded
