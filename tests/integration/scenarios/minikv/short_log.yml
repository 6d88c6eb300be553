# n2 falls behind the leader n1, and is elected when n1 dies.
name: minikv, short_log
system: minikv
options: {bugs: short_log}
duration: 4s
recovery_window: 500ms
workload: {type: register, rate: 150}
conditions:
  - {type: partition, id: lag, at: 500ms, for: 1500ms, nodes: [n2], peers: [n1]}
  - {type: process, id: kill, at: 1500ms, for: 1s, action: kill, hold: true, nodes: [n1]}
success_criteria:
  data_consistency: 1.0
