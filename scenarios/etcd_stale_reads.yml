---
# Serializable reads from an isolated member are answered, but stale. The checker must find them.
name: etcd, stale reads from an isolated member
description: >-
  One of five etcd members is cut off from its peers for fifteen seconds. Clients send it serializable reads, which it
  answers from its own, outdated state.
system: etcd
node_count: 5
seed: 1
duration: 35s

workload:
  type: register
  rate: 200
  users: 400
  keys: 10
  operations_per_key: 400
  operation_timeout: 1s
  clients:
    - {to: n5, weight: 1, options: {serializable_reads: true}}
    - {to: any, weight: 4}

conditions:
  - type: partition
    id: isolate
    at: 8s
    for: 15s
    groups:
      rest: [n1, n2, n3, n4]
      isolated: [n5]

success_criteria:
  data_consistency: 1.0
