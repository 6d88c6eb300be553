---
name: Patroni with asynchronous replication, the primary cut off
system: patroni
duration: 45s
recovery_wait: 90s
workload: {type: set, rate: 30, clients: [{to: leader}], final_read_timeout: 60s}
conditions:
  - {type: partition, shape: alone, nodes: leader, at: 5s, for: 35s}
expect: lost
