---
title: PostgreSQL
packages: [postgresql]
units: [postgresql@15-main.service]
ports: {client: 5432}
log_paths: [/var/log/postgresql]
self_contained: true
reset:
  - kill
  - find /var/lib/postgresql/15/main -mindepth 1 -delete
  - runuser -u postgres -- /usr/lib/postgresql/15/bin/initdb --locale=C.UTF-8 /var/lib/postgresql/15/main
  - systemctl start postgresql@15-main.service
  - psql --username=postgres --set=ON_ERROR_STOP=1 --file=/etc/postgresql/testbed.sql
chain_episodes: true
workloads: [register, bank, list_append]
promises: {list_append: serializable}
states: [leader]
client:
  type: sql
  server: postgresql
  user: postgres
  database: postgres
  operations:
    version: {sql: SELECT version(), returns: value}
    read: {sql: SELECT v FROM registers WHERE k = $key, returns: value}
    write:
      sql: INSERT INTO registers VALUES ($key, $value) ON CONFLICT (k) DO UPDATE SET v = $value
    cas: {sql: UPDATE registers SET v = $2 WHERE k = $key AND v = $1, no_rows: mismatch}
    open:
      each: true
      sql: INSERT INTO accounts VALUES ($key, $1, $2) ON CONFLICT DO NOTHING
    transfer:
      sql:
        - UPDATE accounts SET balance = balance - $3 WHERE k = $key AND name = $1 AND balance >= $3
        - UPDATE accounts SET balance = balance + $3 WHERE k = $key AND name = $2
      no_rows: insufficient_funds
    balances:
      sql: SELECT name, balance FROM accounts WHERE k = $key
      returns: mapping
    txn:
      steps:
        append:
          sql: INSERT INTO lists VALUES ($key, $2, ARRAY[$3]) ON CONFLICT (k, name) DO UPDATE SET items = lists.items || excluded.items
        r: {sql: SELECT unnest(items) FROM lists WHERE k = $key AND name = $2, returns: list}
    leader: {sql: SELECT NOT pg_is_in_recovery(), returns: value}
