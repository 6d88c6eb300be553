---
# The scenario progressive_node_failures, on the system foundation.
name: Foundation, progressive node failures
description: >-
  Ten and twenty seconds after the start, a node fails for twenty seconds, while two of five nodes send all packets to
  their peers with a delay of 100 ms to 1 s.
system: foundation
options: {request_timeout: 4s}
seed: 1
duration: 60s

workload:
  type: registry
  rate: 100
  users: 1000  # enough to keep the rate while every request waits for 5 s
  # Longer than the slowest possible answer: one delay to the member, and one from there to the leader.
  operation_timeout: 5s

# All faults end after 40 s, so that the load can show the recovery.
conditions:
  - node_failure: {type: random, interval: 10000, count: 2, for: 20s}
  - network_latency: {min: 100, max: 1000, affected_percentage: 30, for: 40s}

success_criteria:
  system_availability: 0.8
  data_consistency: 1.0
  linearizable-registry: 0
  recovery_time: 30s
