---
- name: Trust the lab's network
  ansible.builtin.copy:
    dest: /etc/postgresql/15/main/pg_hba.conf
    content: |
      local all all trust
      host all,replication all samenet trust
    mode: "0644"

- name: Configure the server
  ansible.builtin.copy:
    dest: /etc/postgresql/15/main/conf.d/testbed.conf
    content: |
      listen_addresses = '*'
      max_connections = 200
      ssl = off
    mode: "0644"
  register: postgres_settings

- name: Start the server
  ansible.builtin.systemd_service:
    name: postgresql@15-main.service
    state: "{{ (postgres_settings is changed) | ternary('restarted', 'started') }}"
    enabled: true

- name: Describe the tables
  ansible.builtin.copy:
    dest: /etc/postgresql/testbed.sql
    content: |
      CREATE TABLE IF NOT EXISTS registers (k varchar(200) PRIMARY KEY, v bigint);
      CREATE TABLE IF NOT EXISTS accounts (k varchar(200), name varchar(20), balance bigint, PRIMARY KEY (k, name));
      CREATE TABLE IF NOT EXISTS lists (k text, name text, items bigint[], PRIMARY KEY (k, name));
    mode: "0644"

- name: Create the tables
  ansible.builtin.command: psql --username=postgres --set=ON_ERROR_STOP=1 --file=/etc/postgresql/testbed.sql
  register: postgres_tables
  changed_when: "'already exists' not in postgres_tables.stderr"

- name: Wait until the server is healthy
  foundation.testbed.healthy:
    testbed_id: "{{ testbed_id }}"
    system: postgres
  when: not ansible_check_mode
