---
name: etcd with linearizable reads, a member cut off
system: etcd
duration: 12s
workload: {type: register, rate: 150, clients: [{to: each, options: {serializable_reads: false}}]}
conditions:
  - {type: partition, shape: alone, nodes: n3, at: 2s, for: 6s}
success_criteria: {data_consistency: 1.0}
