---
# Milliseconds between a leader's heartbeats.
etcd_heartbeat_interval_ms: 100
# Milliseconds without a heartbeat after which a member calls an election.
etcd_election_timeout_ms: 1000
# Whether a member asks the others before it calls an election, so that a returning member does not disturb the leader.
etcd_pre_vote: false
# Debian's server, or a release from conda-forge, which needs micromamba on the controller.
etcd_release: debian
# Data folder of the member.
etcd_data_dir: /var/lib/etcd/testbed
# Number of log entries after which etcd takes a snapshot.
etcd_snapshot_count: 100000
# What etcd compacts automatically: all but the latest revisions (revision), or everything older than a time (periodic).
etcd_auto_compaction_mode: revision
# Revisions to keep, or a time such as 1h; 0 keeps everything. etcd compacts every five minutes.
etcd_auto_compaction_retention: "100000"
# Whether dead members are removed from the cluster, and join it again when they are back.
etcd_replace_dead_members: false
# Milliseconds without an answer to the leader's node after which a member counts as dead. Longer than a restart takes.
etcd_member_dead_ms: 3000
# Minimum number of voting members; dead members are removed only above it.
etcd_member_floor: 3
# MiB near which etcd collects garbage more often (GOMEMLIMIT, for builds with Go 1.19 or newer); 0 sets no target.
etcd_memory_target_mib: 0
# Size of the database in MiB above which etcd refuses writes; 0 keeps etcd's own 2 GiB.
etcd_quota_mib: 0
# Processors that etcd uses at once (GOMAXPROCS); 0 uses all of the machine, whatever the node's limit.
etcd_processors: 0
# Milliseconds between two commits of the database; 0 keeps etcd's own 100. The log is still synced for every write.
etcd_backend_batch_interval_ms: 0
# Seconds within which every member must be healthy.
etcd_healthy_timeout_s: 60
