---
# Cascading failures on the system foundation: one of six nodes fails every five seconds, until three are down. Each
# is removed from etcd's membership before the next but one fails, so the other three are a majority.
name: Foundation, progressive crashes
description: >-
  Six nodes. n1, n2 and n3 lose power after 5, 10 and 15 seconds. The other three must serve within thirty seconds of
  the last failure. Power returns after 50 seconds, and within another thirty all six nodes must be members and serve
  again.
system: foundation
node_count: 6
seed: 25
duration: 90s

workload:
  type: registry
  rate: 100
  keys: 20
  operations_per_key: 100
  operation_timeout: 1s
  clients:
    - {to: each, weight: 1}
    - {to: any, weight: 6}

conditions:
  - {type: power, id: first, at: 5s, for: 45s, nodes: [n1], action: "off", max_down: 3}
  - {type: power, id: second, at: 10s, for: 40s, nodes: [n2], action: "off", max_down: 3}
  - {type: power, id: third, at: 15s, for: 35s, nodes: [n3], action: "off", max_down: 3}

# The allowed outage of 30 s in 90 s gives an availability of 0.66. The cluster is never without
# a majority of at least three nodes for 30 s in a row.
success_criteria:
  system_availability: 0.66
  data_consistency: 1.0
  linearizable-registry: 0
  recovery_time: 30s
  three_nodes_serve:
    promql: max_over_time(sum(foundation_mode{job="foundation",mode="normal"})[30s:1s])
    at_least: 3
