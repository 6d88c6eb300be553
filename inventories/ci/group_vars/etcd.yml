---
# etcd keeps its log in memory until the next snapshot. With the default, a long load test fills the nodes' 512M.
etcd_snapshot_count: 2000
