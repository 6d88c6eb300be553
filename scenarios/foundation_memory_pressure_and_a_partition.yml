---
# The scenario foundation_memory_pressure_with_partitions, with a real partition.
name: Foundation, memory pressure and a partition
description: >-
  Every node's memory is filled to 90 percent, and half of the nodes send all packets to their peers with a delay of
  0.5 to 2 seconds. One node is cut off for ten seconds.
system: foundation
# A write crosses up to four slow links: to the leader, to a majority and back, and to its node. Every timer allows for that.
# Without `slow_link`, the verdict would depend on whether etcd's leader happens to be a slow node.
options: {request_timeout: 9s, detect_after: 15s, safe_after: 20s, election_timeout: 2500ms, slow_link: 250ms}
seed: 1
duration: 45s

workload:
  type: registry
  rate: 100
  users: 1000  # enough to keep the rate while every request waits for 10 s
  operation_timeout: 10s
  clients:
    - {to: any}

conditions:
  - resource_exhaustion: {type: memory, target_percentage: 90, for: 45s}
  - network_latency: {min: 500, max: 2000, affected_percentage: 50, for: 45s}
  - {type: partition, id: partition, at: 15s, for: 10s, shape: alone, nodes: {random: 1}}

success_criteria:
  system_availability: 0.7
  linearizable-registry: 0
