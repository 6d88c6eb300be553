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

- name: Start the server, or restart it if something changed
  ansible.builtin.systemd_service:
    name: nats-server.service
    state: "{{ (nats_files is changed) | ternary('restarted', 'started') }}"
    enabled: true
    daemon_reload: "{{ nats_files is changed }}"

- name: Wait until the server is healthy
  foundation.testbed.healthy:
    testbed_id: "{{ testbed_id }}"
    system: nats
    timeout_s: 120
  when: not ansible_check_mode
