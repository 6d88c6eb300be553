# The deposed leader n1 returns, learns the new term, and is killed within 150 ms.
name: minikv, late_term
system: minikv
options: {bugs: late_term}
duration: 3s
recovery_window: 500ms
workload: {type: register, rate: 150}
conditions:
  - {type: partition, id: depose, at: 500ms, for: 800ms, shape: alone, nodes: [n1]}
  - {type: process, id: kill, at: 1380ms, for: 500ms, action: kill, hold: true, nodes: [n1]}
success_criteria:
  data_consistency: 1.0
