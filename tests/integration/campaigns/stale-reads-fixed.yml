---
# The finding of stale-reads.yml after its fix: reads are linearizable.
name: 'etcd: stale reads'
finding: {kind: stale, failed: 40, runs: 40}
system: etcd
seed: 1
duration: 20s
recovery_wait: 2m
workload:
  type: register
  rate: 5
  keys: 1
  minimum_operations: 10
  clients:
    - {to: n3, mix: {read: 1}}
    - {to: n1, mix: {write: 1}}
conditions:
  - {id: isolate, type: partition, shape: alone, nodes: [n3], at: 2s, for: 16s}
success_criteria: {data_consistency: 1.0}
