---
# `sync` is no quorum operation, so ZooKeeper does not promise that the read after it is current.
name: ZooKeeper with sync before each read, a node cut off
system: zookeeper
duration: 15s
workload:
  type: register
  promise: linearizable writes
  rate: 100
  users: 18
  keys: 3
  clients: # a write would move its user away from the node that is cut off
    - {to: each, mix: {read: 1}, options: {sync: true}}
    - {to: any, mix: {write: 1, cas: 1}}
conditions:
  - {type: partition, shape: alone, nodes: n1, at: 3s, for: 4s}
success_criteria: {data_consistency: 1.0}
