---
- name: Configure the server
  ansible.builtin.copy:
    dest: /etc/redis/redis.conf
    content: |
      protected-mode no
      dir /var/lib/redis
      appendonly yes
    mode: "0644"
  register: redis_settings

- name: Start the server
  ansible.builtin.systemd_service:
    name: redis-server.service
    state: "{{ (redis_settings is changed) | ternary('restarted', 'started') }}"
    enabled: true

- name: Wait until the server is healthy
  foundation.testbed.healthy:
    testbed_id: "{{ testbed_id }}"
    system: redis
  when: not ansible_check_mode
