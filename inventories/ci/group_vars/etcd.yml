---
# etcd keeps its log in memory until the next snapshot. With the default, a long load test fills the nodes' 512M.
etcd_snapshot_count: 2000
# Go lets the heap grow to twice what is in use, which leaves too little for the services.
etcd_memory_target_mib: 180
# Auctions and bids are never deleted. etcd must refuse more of them before they fill the memory.
etcd_quota_mib: 128
# A node has one processor. Further threads would only spin and wake each other.
etcd_processors: 1
# Bids change random pages of the database, which fewer commits write less often.
etcd_backend_batch_interval_ms: 500
