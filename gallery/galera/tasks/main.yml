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
    - /etc/mysql/mariadb.conf.d/99-testbed.cnf
    - /etc/mysql/first-start.sh
    - /etc/mysql/recover.sh
  register: galera_files

- name: Install the operator's step after an outage
  ansible.builtin.copy:
    src: recover.py
    dest: /etc/mysql/recover.py
    mode: "0644"

- name: Found the cluster, or join it
  ansible.builtin.command:
    cmd: sh -e /etc/mysql/first-start.sh
    creates: /var/lib/galera/grastate.dat
  register: galera_joined
  throttle: 1

- name: Start the server, or restart it if something changed
  ansible.builtin.systemd_service:
    name: mariadb.service
    state: "{{ (galera_files is changed and galera_joined is not changed) | ternary('restarted', 'started') }}"
    enabled: true
    daemon_reload: "{{ galera_files is changed }}"
  throttle: 1 # a cluster that stops as a whole must be founded again

- name: Wait until the server is healthy
  foundation.testbed.healthy:
    testbed_id: "{{ testbed_id }}"
    system: galera
    timeout_s: 120
  when: not ansible_check_mode

- name: Add the column for fillers to the tables of an earlier release
  ansible.builtin.command: >-
    mariadb testbed --show-warnings --execute "ALTER TABLE {{ item }} ADD COLUMN IF NOT EXISTS filler mediumtext INVISIBLE"
  loop: [registers, sets, lists]
  register: galera_altered
  changed_when: "'Duplicate column name' not in galera_altered.stdout"
  when: testbed_address == galera_addresses[0] and not ansible_check_mode
