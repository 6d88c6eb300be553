---
name: Redis with Sentinel and min-replicas-to-write, the primary cut off
system: sentinel
options: {min_replicas: 1}
duration: 20s
workload: {type: set, rate: 100, clients: [{to: leader}], final_read_timeout: 60s}
conditions:
  - {type: partition, shape: alone, nodes: leader, at: 3s, for: 14s}
expect: lost
