---
argument_specs:
  main:
    short_description: The services of the system foundation on each node of the group foundation
    description: Deploys the registry, the events and the telemetry. Their data is in etcd.
    options:
      foundation_request_timeout_ms:
        type: int
        default: 2000
        description: Milliseconds that a request waits for the store before its outcome is indeterminate.
      foundation_detect_ms:
        type: int
        default: 3000
        description: Milliseconds without proof of a majority after which a node refuses writes.
      foundation_safe_ms:
        type: int
        default: 8000
        description: Milliseconds without proof of a majority after which a node also refuses reads that need one.
      foundation_faulty:
        type: list
        elements: str
        choices: [registry_local_reads, registry_lost_write, registry_old_read, events_dropped_at_reconnect, slow_answers]
        default: []
        description: Bugs to enable on purpose, so that a run can show that they are found.
      foundation_slow_link_ms:
        type: int
        default: 0
        description: Round trip in milliseconds, at most 5000, above which etcd's leader hands over to a member with faster links; 0 never does.
      foundation_healthy_timeout_s:
        type: float
        default: 60
        description: Seconds within which every node must be healthy.
