---
# All nodes and the controller share one slow processor.
lab_container_timeout_s: 120
etcd_heartbeat_interval_ms: 300
etcd_election_timeout_ms: 3000
etcd_pre_vote: true
etcd_healthy_timeout_s: 180
