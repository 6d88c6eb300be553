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
    - /etc/nats-server.conf
    - /etc/systemd/system/nats-server.service
  register: nats_files

- name: Install the operator's check of a new server
  ansible.builtin.copy:
    src: join.py
    dest: /etc/nats-join.py
    mode: "0644"

- name: Start the server, or restart it if something changed
  ansible.builtin.systemd_service:
    name: nats-server.service
    state: "{{ (nats_files is changed) | ternary('restarted', 'started') }}"
    enabled: true
    daemon_reload: "{{ nats_files is changed }}"

- name: Wait until the server has joined, and restart it if it does not
  ansible.builtin.command: python3 /etc/nats-join.py /etc/nats-server.conf
  register: nats_joined
  changed_when: "'restarted' in nats_joined.stdout"
  when: not ansible_check_mode

- name: Wait until the server is healthy
  foundation.testbed.healthy:
    testbed_id: "{{ testbed_id }}"
    system: nats
    timeout_s: 120
  when: not ansible_check_mode
