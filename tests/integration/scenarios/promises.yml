---
name: several promises at once, through a partition
system: etcd
duration: 30s
workload:
  users: 24
  generators: nodes
  think_time: 300ms
  operation_timeout: 5s
  types:
    - {type: queue}
    - {type: counter}
    - {type: lock}
    - {type: bank}
conditions:
  - {type: partition, at: 5s, for: 10s, shape: majority}
success_criteria:
  data_consistency: 1.0
