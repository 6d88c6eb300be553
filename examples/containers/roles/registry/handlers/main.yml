---
- name: Restart the registry
  ansible.builtin.systemd:
    name: docker-registry
    state: restarted
    daemon_reload: true
