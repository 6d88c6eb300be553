---
- name: Apply the kernel's settings
  ansible.builtin.command: sysctl --load /etc/sysctl.d/60-redis.conf
  changed_when: true

- name: Restart Redis
  ansible.builtin.systemd:
    name: redis-server
    state: restarted
    daemon_reload: true
