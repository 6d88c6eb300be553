---
title: PostgreSQL
packages: [postgresql]
units: [postgres.service]
ports: {client: 5432}
data_paths: [/var/lib/postgres]
config_paths: [/etc/postgresql, /etc/systemd/system/postgres.service, /opt/postgresql]
log_errors: ["PANIC: "]
self_contained: true
reset:
  - kill
  - find /var/lib/postgres -mindepth 1 -delete
  - systemctl start postgres.service
chain_episodes: true
actions:
  checkpoint: {operation: checkpoint}
  vacuum: vacuumdb --host=127.0.0.1 --username=postgres --full --table=sets --table=lists postgres
  restart: {command: systemctl restart postgres.service, stops_node: true, takes: 4s}
workloads: [list_append, set]
promises: {list_append: serializable} # it says nothing about real time
states: [leader]
options:
  release:
    about: Debian's server, or one from conda-forge, which needs micromamba on the controller
    variable: postgresql_release
    type: word
    words: [debian, "12.3", "13.2"]
client:
  type: sql
  server: postgresql
  user: postgres
  database: postgres
  operations:
    health: {sql: SELECT 1 FROM sets WHERE false}
    leader: {sql: SELECT NOT pg_is_in_recovery(), returns: value}
    version: {sql: SHOW server_version, returns: value, pattern: '(\S+)'}
    checkpoint: {sql: CHECKPOINT}
    add: {sql: ["INSERT INTO sets VALUES ($key, $value, $filler)"]}
    elements: {sql: SELECT v FROM sets WHERE k = $key, returns: list}
    txn:
      steps:
        append:
          sql: >-
            INSERT INTO lists VALUES ($key, $2, ARRAY[$3], $filler)
            ON CONFLICT (k, name) DO UPDATE SET items = lists.items || excluded.items, filler = excluded.filler
        r: {sql: SELECT unnest(items) FROM lists WHERE k = $key AND name = $2, returns: list}
