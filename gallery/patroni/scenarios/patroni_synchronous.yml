---
name: Patroni with synchronous_mode, the primary cut off
system: patroni
options: {synchronous_mode: "on"}
duration: 45s
recovery_wait: 90s
workload: {type: set, rate: 30, clients: [{to: leader}], final_read_timeout: 60s}
conditions:
  - {type: partition, shape: alone, nodes: leader, at: 5s, for: 35s}
success_criteria: {data_consistency: 1.0}
