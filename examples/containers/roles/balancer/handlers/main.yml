---
- name: Restart HAProxy
  ansible.builtin.systemd:
    name: haproxy
    state: restarted
