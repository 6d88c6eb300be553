# The leader is cut off and still acknowledges writes, which its successor never sees.
name: minikv, early_commit
system: minikv
options: {bugs: early_commit}
duration: 3s
recovery_window: 500ms
workload: {type: register, rate: 150}
conditions:
  - {type: partition, id: cut, at: 500ms, for: 1500ms, shape: alone, nodes: leader}
success_criteria:
  data_consistency: 1.0
