---
argument_specs:
  main:
    short_description: One member of etcd on each node of the group etcd
    description: Configures and starts a member, and waits until it is healthy.
    options:
      etcd_heartbeat_interval_ms:
        type: int
        default: 100
        description: Milliseconds between a leader's heartbeats.
      etcd_election_timeout_ms:
        type: int
        default: 1000
        description: Milliseconds without a heartbeat after which a member calls an election.
      etcd_pre_vote:
        type: bool
        default: false
        description: Whether a member asks the others before it calls an election, so that a returning member does not disturb the leader.
      etcd_release:
        type: str
        default: debian
        description: Debian's server, or a release from conda-forge, which needs micromamba on the controller.
      etcd_data_dir:
        type: path
        default: /var/lib/etcd/testbed
        description: Data folder of the member.
      etcd_snapshot_count:
        type: int
        default: 100000
        description: Number of log entries after which etcd takes a snapshot.
      etcd_auto_compaction_mode:
        type: str
        choices: [revision, periodic]
        default: revision
        description: What etcd compacts automatically, all but the latest revisions (revision) or everything older than a time (periodic).
      etcd_auto_compaction_retention:
        type: str
        default: "100000"
        description: Revisions to keep, or a time such as 1h; 0 keeps everything.
      etcd_replace_dead_members:
        type: bool
        default: false
        description: Whether dead members are removed from the cluster, and join it again when they are back.
      etcd_member_dead_ms:
        type: int
        default: 3000
        description: Milliseconds without an answer to the leader's node after which a member counts as dead.
      etcd_member_floor:
        type: int
        default: 3
        description: Minimum number of voting members; dead members are removed only above it.
      etcd_memory_target_mib:
        type: int
        default: 0
        description: MiB near which etcd collects garbage more often (GOMEMLIMIT, for builds with Go 1.19 or newer); 0 sets no target.
      etcd_quota_mib:
        type: int
        default: 0
        description: Size of the database in MiB above which etcd refuses writes; 0 keeps etcd's own 2 GiB.
      etcd_processors:
        type: int
        default: 0
        description: Processors that etcd uses at once (GOMAXPROCS); 0 uses all of the machine, whatever the node's limit.
      etcd_backend_batch_interval_ms:
        type: int
        default: 0
        description: Milliseconds between two commits of the database; 0 keeps etcd's own 100. The log is still synced for every write.
      etcd_healthy_timeout_s:
        type: float
        default: 60
        description: Seconds within which every member must be healthy.
