---
- name: Configure the server
  ansible.builtin.copy:
    dest: /etc/rabbitmq/rabbitmq.conf
    content: |
      loopback_users = none
    mode: "0644"
  register: rabbitmq_settings

- name: Start the server
  ansible.builtin.systemd_service:
    name: rabbitmq-server.service
    state: "{{ (rabbitmq_settings is changed) | ternary('restarted', 'started') }}"
    enabled: true

- name: Wait until the server is healthy
  foundation.testbed.healthy:
    testbed_id: "{{ testbed_id }}"
    system: rabbitmq
  when: not ansible_check_mode
