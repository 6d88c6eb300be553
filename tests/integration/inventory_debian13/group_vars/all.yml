---
# All nodes and the controller share one slow processor.
etcd_heartbeat_interval_ms: 300
etcd_election_timeout_ms: 3000
etcd_pre_vote: true
etcd_healthy_timeout_s: 180
