---
# The clients of n2 cannot subscribe to most topics before the final read.
name: Events for a late subscriber
system: foundation
duration: 6s
workload: {type: events, rate: 60, keys: 20}
conditions:
  - {type: partition, shape: alone, nodes: [n2], at: 1s, for: 5s}
success_criteria: {data_consistency: 1.0}
