---
name: a brief partition
system: etcd
duration: 6s
workload: {rate: 30, keys: 3, operation_timeout: 1s, minimum_operations: 10}
conditions:
  - {type: partition, id: split, at: 1s, for: 3s, groups: {two: [n1, n2], one: [n3]}}
steady_state:
  - {state: healthy, is: true}
success_criteria:
  data_consistency: 1.0
