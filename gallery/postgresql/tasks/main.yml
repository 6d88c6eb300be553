---
- name: Install another release
  ansible.builtin.include_tasks: conda.yml
  when: postgresql_release != "debian"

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
    - /etc/postgresql/create.sh
    - /etc/systemd/system/postgres.service
  register: postgresql_files

- name: Start the server, or restart it if something changed
  ansible.builtin.systemd_service:
    name: postgres.service
    state: "{{ (postgresql_files is changed) | ternary('restarted', 'started') }}"
    enabled: true
    daemon_reload: "{{ postgresql_files is changed }}"

- name: Wait until the server is healthy
  foundation.testbed.healthy:
    testbed_id: "{{ testbed_id }}"
    system: postgresql
    timeout_s: 120
  when: not ansible_check_mode

- name: Add the column for fillers to the tables of an earlier release
  ansible.builtin.command: >-
    {{ postgresql_home }}/bin/psql --host=127.0.0.1 --username=postgres
    --command "ALTER TABLE sets ADD IF NOT EXISTS filler text; ALTER TABLE lists ADD IF NOT EXISTS filler text"
  register: postgresql_altered
  changed_when: "'already exists' not in postgresql_altered.stderr"
