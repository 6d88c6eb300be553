# The leader n1 is deposed. When it is cut off again, it elects itself with the votes of its first term.
name: minikv, old_votes
system: minikv
options: {bugs: old_votes}
duration: 4s
recovery_window: 500ms
workload: {type: register, rate: 150}
conditions:
  - {type: partition, id: depose, at: 500ms, for: 700ms, shape: alone, nodes: [n1]}
  - {type: partition, id: cut, at: 1700ms, for: 1s, shape: alone, nodes: [n1]}
success_criteria:
  data_consistency: 1.0
