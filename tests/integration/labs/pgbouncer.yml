---
- name: Record the isolation level with each list, and find deadlocks quickly
  ansible.builtin.command:
    cmd: psql --username=postgres --set=ON_ERROR_STOP=1
    stdin: |
      ALTER TABLE lists ADD IF NOT EXISTS level text DEFAULT current_setting('transaction_isolation');
      ALTER DATABASE postgres SET deadlock_timeout = '20ms';
  changed_when: true

# The reset after each transaction makes it certain that no setting of a session reaches the next one.
- name: Configure the pool
  ansible.builtin.copy:
    dest: /etc/pgbouncer/pgbouncer.ini
    content: |
      [databases]
      postgres = host=127.0.0.1 user=postgres
      [pgbouncer]
      listen_addr = *
      auth_type = any
      pool_mode = transaction
      server_reset_query_always = 1
    mode: "0644"

- name: Start the pool
  ansible.builtin.systemd_service:
    name: pgbouncer.service
    state: restarted
