---
name: etcd with serializable reads, a member cut off
system: etcd
duration: 12s
workload: {type: register, rate: 150, clients: [{to: each, options: {serializable_reads: true}}]}
conditions:
  - {type: partition, shape: alone, nodes: n3, at: 2s, for: 6s}
expect: stale
