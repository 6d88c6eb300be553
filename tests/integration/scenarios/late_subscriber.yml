---
# The clients of n2 cannot subscribe before the final read.
name: Events for a late subscriber
system: foundation
duration: 6s
workload: {type: events, rate: 60, keys: 20}
conditions:
  - {type: partition, shape: alone, nodes: [n2], at: 100ms, for: 5800ms}
success_criteria: {data_consistency: 1.0}
