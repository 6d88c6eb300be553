---
# This asks for more than ZooKeeper promises, to show the difference.
name: ZooKeeper held to linearizable reads, a node cut off
system: zookeeper
duration: 15s
workload:
  type: register
  promise: linearizable
  rate: 100
  users: 18
  keys: 3
  clients: # a write would move its user away from the node that is cut off
    - {to: each, mix: {read: 1}}
    - {to: any, mix: {write: 1, cas: 1}}
conditions:
  - {type: partition, shape: alone, nodes: n1, at: 3s, for: 4s}
expect: stale
