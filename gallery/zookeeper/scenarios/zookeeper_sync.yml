---
name: ZooKeeper with sync before each read, a node cut off
system: zookeeper
duration: 15s
workload:
  type: register
  promise: linearizable
  mix: {read: 8, write: 1, cas: 1}
  rate: 100
  users: 30
  keys: 3
  clients: [{to: each, options: {sync: true}}]
conditions:
  - {type: partition, shape: alone, nodes: n1, at: 3s, for: 4s}
success_criteria: {data_consistency: 1.0}
