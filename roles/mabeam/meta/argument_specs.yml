---
argument_specs:
  main:
    short_description: The services of the system mabeam on each node of the group mabeam
    description: Deploys the coordination and the economics services. Their data is in etcd.
    options:
      mabeam_request_timeout_ms:
        type: int
        default: 2000
        description: Milliseconds that a request waits for the store before its outcome is indeterminate.
      mabeam_detect_ms:
        type: int
        default: 3000
        description: Milliseconds without proof of a majority after which a node refuses writes.
      mabeam_safe_ms:
        type: int
        default: 8000
        description: Milliseconds without proof of a majority after which a node also refuses reads that need one.
      mabeam_faulty:
        type: list
        elements: str
        choices: [two_coordinators, payment_retried_without_key, slow_answers]
        default: []
        description: Bugs to enable on purpose, so that a run can show that they are found.
      mabeam_healthy_timeout_s:
        type: float
        default: 60
        description: Seconds within which every node must be healthy.
