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
    - /etc/rabbitmq/rabbitmq.conf
    - /etc/rabbitmq/definitions.json
    - /etc/rabbitmq/rabbitmq-env.conf
  register: rabbitmq_files

- name: Give all nodes the same cookie
  ansible.builtin.copy:
    content: "{{ testbed_id | hash('sha1') }}"
    dest: /var/lib/rabbitmq/.erlang.cookie
    owner: rabbitmq
    mode: "0400"

- name: Start the server, or restart it if something changed
  ansible.builtin.systemd_service:
    name: rabbitmq-server.service
    state: "{{ (rabbitmq_files is changed) | ternary('restarted', 'started') }}"
    enabled: true
    daemon_reload: "{{ rabbitmq_files is changed }}"
  throttle: 1

- name: Wait until the server is healthy
  foundation.testbed.healthy:
    testbed_id: "{{ testbed_id }}"
    system: rabbitmq
    timeout_s: 120
  when: not ansible_check_mode
