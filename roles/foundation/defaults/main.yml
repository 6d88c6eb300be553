---
# Milliseconds that a request waits for the store before its outcome is indeterminate.
foundation_request_timeout_ms: 2000
# Milliseconds without proof of a majority after which a node refuses writes (mode partition_detected).
foundation_detect_ms: 3000
# Milliseconds without proof of a majority after which a node also refuses reads that need one (mode safe_mode).
foundation_safe_ms: 8000
# Bugs to enable on purpose, so that a run can show that they are found; the choices are in meta/argument_specs.yml.
foundation_faulty: []
# Round trip in milliseconds, at most 5000, above which etcd's leader hands over to a member with faster links; 0 never does.
foundation_slow_link_ms: 0
# Seconds within which every node must be healthy.
foundation_healthy_timeout_s: 60
