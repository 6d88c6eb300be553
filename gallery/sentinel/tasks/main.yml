---
- name: Install the packages on bare metal
  ansible.builtin.apt:
    name: "{{ testbed_packages }}"
    install_recommends: false
    policy_rc_d: 101
  when: testbed_provider == "baremetal"

- name: Write the configuration
  ansible.builtin.template:
    src: "{{ item | basename }}.j2"
    dest: "{{ item }}"
    mode: "0644"
  loop:
    - /etc/redis/redis.conf
    - /etc/redis/sentinel.conf
    - /etc/systemd/system/redis-server.service
    - /etc/systemd/system/redis-sentinel.service
  register: sentinel_files

- name: Start the server, or restart it if something changed
  ansible.builtin.systemd_service:
    name: "{{ item }}"
    state: "{{ (sentinel_files is changed) | ternary('restarted', 'started') }}"
    enabled: true
    daemon_reload: "{{ sentinel_files is changed }}"
  loop: [redis-server.service, redis-sentinel.service]

- name: Wait until the server is healthy
  foundation.testbed.healthy:
    testbed_id: "{{ testbed_id }}"
    system: sentinel
    timeout_s: 120
  when: not ansible_check_mode
