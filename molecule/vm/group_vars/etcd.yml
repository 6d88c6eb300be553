---
# Emulated machines are slow: with etcd's default timeouts, its members would hold elections all the time.
etcd_heartbeat_interval_ms: 300
etcd_election_timeout_ms: 3000
# An election takes seconds, so a member that returns from a partition must not call a new one.
etcd_pre_vote: true
etcd_healthy_timeout_s: 180
