---
- name: Configure the server
  ansible.builtin.copy:
    dest: /etc/mysql/mariadb.conf.d/99-testbed.cnf
    content: |
      [mysqld]
      bind-address = 0.0.0.0
      skip-name-resolve
      init-file = /etc/mysql/testbed.sql
    mode: "0644"
  register: mariadb_settings

- name: Create the user and the tables at the start
  ansible.builtin.copy:
    dest: /etc/mysql/testbed.sql
    content: |
      CREATE DATABASE IF NOT EXISTS testbed;
      CREATE USER IF NOT EXISTS testbed;
      GRANT ALL ON testbed.* TO testbed;
      USE testbed;
      CREATE TABLE IF NOT EXISTS registers (k varchar(200) PRIMARY KEY, v bigint);
      CREATE TABLE IF NOT EXISTS accounts (k varchar(200), name varchar(20), balance bigint, PRIMARY KEY (k, name));
    mode: "0644"

- name: Start the server
  ansible.builtin.systemd_service:
    name: mariadb.service
    state: "{{ (mariadb_settings is changed) | ternary('restarted', 'started') }}"
    enabled: true

- name: Wait until the server is healthy
  foundation.testbed.healthy:
    testbed_id: "{{ testbed_id }}"
    system: mariadb
  when: not ansible_check_mode
