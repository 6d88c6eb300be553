---
name: MariaDB Galera with a flush at each commit, all nodes killed
system: galera
options: {flush_log_at_commit: 1}
duration: 10s
workload: {type: set, users: 4, think_time: 5ms, mix: {add: 1}, operations_per_key: 100}
conditions:
  - {type: process, action: kill, hold: true, nodes: all, max_down: 3, at: 6500ms, for: 2s}
success_criteria: {data_consistency: 1.0}
