---
# Cascading failures of six nodes: one node fails every five seconds, until three are down.
name: System handles progressive node failures
description: >-
  Six nodes. n1, n2 and n3 lose power after 5, 10 and 15 seconds. The other three must serve within thirty seconds of
  the last failure. Power returns after 50 seconds.
system: etcd
node_count: 6
seed: 1
duration: 75s

workload:
  rate: 60
  operation_timeout: 1s

conditions:
  - {type: power, id: first, at: 5s, for: 45s, nodes: [n1], action: "off", max_down: 3}
  - {type: power, id: second, at: 10s, for: 40s, nodes: [n2], action: "off", max_down: 3}
  - {type: power, id: third, at: 15s, for: 35s, nodes: [n3], action: "off", max_down: 3}

# The allowed outage of 30 s in 75 s gives an availability of 0.6.
success_criteria:
  system_availability: 0.6
  data_consistency: 1.0
  recovery_time: 30s
