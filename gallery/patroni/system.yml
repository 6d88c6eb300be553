---
title: PostgreSQL under Patroni
packages: [patroni, postgresql, etcd-server, python3-etcd]
units: [patroni.service, etcd.service]
ports: {client: 5432, api: 8008, etcd: 2379, peer: 2380}
data_paths: [/var/lib/patroni, /var/lib/etcd]
config_paths: [/etc/patroni, /etc/systemd/system/patroni.service, /etc/systemd/system/etcd.service]
log_errors: ["PANIC: "]
self_contained: true
reset:
  - kill
  - find /var/lib/patroni /var/lib/etcd -mindepth 1 -delete
  - systemctl start etcd.service patroni.service
chain_episodes: true
actions:
  checkpoint: {operation: checkpoint}
  restart: {command: systemctl restart patroni.service, stops_node: true, rolling: true, takes: 12s}
workloads: [set]
promises: {set: eventual} # an old primary may still answer reads
states: [leader]
send_to: leader
options:
  synchronous_mode:
    about: a commit waits for one standby, and only that one can be promoted
    variable: patroni_synchronous_mode
    type: word
    words: ["off", "on"]
client:
  type: sql
  server: postgresql
  user: postgres
  database: postgres
  isolation: read committed
  operations:
    health: {sql: SELECT 1 FROM sets WHERE false}
    leader: {sql: SELECT NOT pg_is_in_recovery(), returns: value}
    version: {sql: SHOW server_version, returns: value, pattern: '(\S+)'}
    checkpoint: {sql: CHECKPOINT}
    add: {sql: ["INSERT INTO sets VALUES ($key, $value, $filler)"]}
    elements: {sql: SELECT v FROM sets WHERE k = $key, returns: list}
