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
    - /etc/patroni/config.yml
    - /etc/patroni/tables.sql
    - /etc/systemd/system/etcd.service
    - /etc/systemd/system/patroni.service
  register: patroni_files

- name: Start the server, or restart it if something changed
  ansible.builtin.systemd_service:
    name: "{{ item }}"
    state: "{{ (patroni_files is changed) | ternary('restarted', 'started') }}"
    enabled: true
    daemon_reload: "{{ patroni_files is changed }}"
  loop: [etcd.service, patroni.service]

- name: Wait until the server is healthy
  foundation.testbed.healthy:
    testbed_id: "{{ testbed_id }}"
    system: patroni
    timeout_s: 120
  when: not ansible_check_mode

- name: Set synchronous_mode in the running cluster, which no longer reads it from the file
  ansible.builtin.command: >-
    patronictl --config-file /etc/patroni/config.yml edit-config --force --set synchronous_mode={{ patroni_synchronous_mode }}
  register: patroni_edited
  changed_when: "'Not changed' not in patroni_edited.stdout"
  when: inventory_hostname == groups['patroni'][0]

- name: Wait for a primary, and for its synchronous standby if it needs one
  ansible.builtin.uri:
    url: http://127.0.0.1:8008/cluster
  register: patroni_cluster
  until: >-
    {'off': ['leader'], 'on': ['leader', 'sync_standby']}[patroni_synchronous_mode]
    is subset(patroni_cluster.json.members | default([]) | map(attribute='role'))
  retries: 60
  delay: 1
  when: inventory_hostname == groups['patroni'][0] and not ansible_check_mode

- name: Add the column for fillers to the table of an earlier release
  ansible.builtin.command: >-
    {{ patroni_bin_dir }}/psql "host={{ patroni_addresses | join(',') }} user=postgres target_session_attrs=read-write"
    --command "ALTER TABLE sets ADD IF NOT EXISTS filler text"
  register: patroni_altered
  changed_when: "'already exists' not in patroni_altered.stderr"
  until: patroni_altered is succeeded
  retries: 30
  delay: 1
  when: inventory_hostname == groups['patroni'][0] and not ansible_check_mode
