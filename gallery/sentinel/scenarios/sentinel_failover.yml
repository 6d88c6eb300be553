---
name: Redis with Sentinel, the primary cut off
system: sentinel
duration: 20s
workload: {type: set, rate: 100, clients: [{to: leader}], final_read_timeout: 60s}
conditions:
  - {type: partition, shape: alone, nodes: leader, at: 3s, for: 14s}
expect: lost
