---
title: MariaDB Galera
packages: [mariadb-server, galera-4]
units: [mariadb.service]
ports: {client: 3306, peer: 4567}
data_paths: [/var/lib/galera]
config_paths: [/etc/mysql]
log_errors: [got signal, Assertion .* failed, Inconsistency detected]
self_contained: true
reset:
  - kill
  - find /var/lib/galera -mindepth 1 -delete
  - in_order: sh -e /etc/mysql/first-start.sh
chain_episodes: true
actions:
  optimize: mariadb testbed -e 'OPTIMIZE TABLE sets, lists, registers'
recovery_step: sh /etc/mysql/recover.sh
workloads: [set, list_append, register]
promises: # each node applies a commit some time after it is acknowledged
  set: eventual
  list_append: snapshot isolation
  register: null # even a comparison may see an old value
states: [leader]
options:
  settings:
    about: "`strictest` sets wsrep_sync_wait to 15, and innodb_snapshot_isolation"
    variable: galera_settings
    type: word
    words: [default, strictest]
  flush_log_at_commit:
    about: innodb_flush_log_at_trx_commit; 1 syncs the log at each commit, 2 only writes it, 0 does neither
    variable: galera_flush_log_at_commit
    type: number
    default: 1
    minimum: 0
    maximum: 2
client:
  type: sql
  server: mysql
  user: testbed
  database: testbed
  operations:
    health: {sql: SHOW STATUS LIKE 'wsrep_local_state_comment', returns: mapping, pattern: Synced}
    leader: # all nodes take writes; this is the first member of the primary component
      sql: SHOW STATUS WHERE (variable_name, value) IN (('wsrep_local_index', '0'), ('wsrep_ready', 'ON'))
      returns: list
      pattern: wsrep_local_index.*wsrep_ready
    version: {sql: SELECT version(), returns: value, pattern: '([\d.]+)'}
    read: {sql: SELECT v FROM registers WHERE k = $key, returns: value}
    write:
      sql: >-
        INSERT INTO registers (k, v, filler) VALUES ($key, $value, $filler)
        ON DUPLICATE KEY UPDATE v = $value, filler = VALUE(filler)
    cas: {sql: "UPDATE registers SET v = $2, filler = $filler WHERE k = $key AND v = $1", no_rows: mismatch}
    add: {sql: ["INSERT INTO sets (k, v, filler) VALUES ($key, $value, $filler)"]}
    elements: {sql: SELECT v FROM sets WHERE k = $key, returns: list}
    txn:
      steps:
        append:
          sql: >-
            INSERT INTO lists (k, name, items, filler) VALUES ($key, $2, JSON_ARRAY($3), $filler)
            ON DUPLICATE KEY UPDATE items = JSON_ARRAY_APPEND(items, '$$', $3), filler = VALUE(filler)
        r:
          sql: SELECT v FROM lists, JSON_TABLE(items, '$$[*]' COLUMNS (v bigint PATH '$$')) AS item WHERE k = $key AND name = $2
          returns: list
