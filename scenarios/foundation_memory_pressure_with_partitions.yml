---
# The scenario memory_pressure_with_partitions, on the system foundation.
name: Foundation, memory pressure with partitions
description: >-
  Every node's memory is filled to 90 percent, half of the nodes send all packets to their peers with a delay of 0.5
  to 2 seconds, and one node is cut off for ten seconds.
system: foundation
# An answer takes 2 to 6 s on these links, and every timer must allow for that.
options: {request_timeout: 5s, detect_after: 15s, safe_after: 20s, election_timeout: 2500ms, slow_link: 250ms}
seed: 1
duration: 45s

workload:
  type: registry
  rate: 100
  users: 500  # enough to keep the rate while every request waits for 5 s
  operation_timeout: 5s
  clients:
    - {to: any}

conditions:
  - resource_exhaustion: {type: memory, target_percentage: 90}
  - network_latency: {min: 500, max: 2000, affected_percentage: 50}
  - {type: partition, id: partition, at: 15s, for: 10s, shape: alone, nodes: {random: 1}}

success_criteria:
  system_availability: 0.7
  linearizable-registry: 0
  error_rate: 0.05
  gc_pressure: 0.8
