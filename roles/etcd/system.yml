---
# What the testbed needs to know about etcd before it deploys it. See docs/reference/system.md.
title: etcd
packages: [etcd-server, etcd-client]
client_packages: [python3-httptools, python3-uvloop]
units: [etcd.service]
log_paths: [/var/log/etcd-keeper.log]
# The keeper restarts a member that was removed by killing it.
allowed_crashes: [{by: SIGKILL}]
log_errors: ['"level":"(panic|fatal)"', 'panic: ', 'fatal error: ', 'alarm:CORRUPT', 'data inconsistency']
data_paths: [/var/lib/etcd]
config_paths:
  - /etc/default/etcd
  - /etc/systemd/system/etcd.service.d
  - /etc/systemd/system/etcd-keeper.service
  - /etc/etcd-keeper.json
  - /opt/etcd
  - /opt/etcd-keeper
  - /var/log/etcd-keeper.log
self_contained: true
reset:
  - kill
  - find /var/lib/etcd -mindepth 1 -delete
  # A new member asks each peer whether it was a member before, and has no log until then. A peer that is
  # doing the same listens but does not answer, which costs a second. So each waits for its log, up to 1 s.
  - in_order: >-
      sh -c 'systemctl start --no-block etcd.service && for try in $(seq 50);
      do test -e /var/lib/etcd/*/member/wal && break; sleep 0.02; done'
chain_episodes: true
actions:
  compact: python3 /opt/etcd/actions.py compact
  compact_all: python3 /opt/etcd/actions.py compact_all
  defragment: etcdctl defrag
  snapshot: etcdctl snapshot save /var/lib/etcd/backup.db
  restart: {command: systemctl restart etcd.service, stops_node: true, rolling: true, takes: 4s}
  replace_member:
    command: python3 /opt/etcd/actions.py leave
    undo: python3 /opt/etcd/actions.py join
    changes_members: true
    takes: 6s
ports: {client: 2379, peer: 2380}
workloads: [register, set, queue, counter, unique_ids, lock, bank, list_append, rw_register, ycsb, stream]
sized_workloads: [register, set, queue, counter, unique_ids, lock, bank, list_append, rw_register, ycsb, stream]
states: [leader, revision, term, lag]
options:
  heartbeat_interval:
    about: time between a leader's heartbeats
    variable: etcd_heartbeat_interval_ms
    type: duration
    default: 100
    minimum: 10
    maximum: 5000
  election_timeout:
    about: time without a heartbeat after which a member calls an election
    variable: etcd_election_timeout_ms
    type: duration
    default: 1000
    minimum: 50
    maximum: 50000
    at_least: {times: 5, option: heartbeat_interval}
  snapshot_count:
    about: entries of the log after which etcd takes a snapshot
    variable: etcd_snapshot_count
    type: number
    default: 100000
    minimum: 100
    maximum: 1000000000
  release:
    about: Debian's server, or one from conda-forge, which needs micromamba on the controller
    variable: etcd_release
    type: word
    words: [debian, 3.4.7, 3.4.16]
client_options:
  serializable_reads:
    about: a member answers reads from its own data, which may be old
    values: [true, false]
metrics:
  port: 2379
  series:
    raft_proposals_pending:
      title: Raft proposals pending
      query: sum by (node) (etcd_server_proposals_pending{job="etcd"})
    raft_proposals_applied:
      title: Raft proposals applied
      unit: 1/s
      query: sum by (node) (rate(etcd_server_proposals_applied_total{job="etcd"}[$__rate_interval]))
    leader_changes:
      title: Leader changes seen
      query: sum by (node) (etcd_server_leader_changes_seen_total{job="etcd"})
    disk_fsync_p99:
      title: Sync of the write-ahead log, 99th percentile
      unit: s
      query: histogram_quantile(0.99, sum by (node, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd"}[$__rate_interval])))
    gc_pressure:
      title: Time in garbage collection pauses
      unit: ratio
      query: sum by (node) (rate(go_gc_duration_seconds_sum{job="etcd"}[$__rate_interval]))
