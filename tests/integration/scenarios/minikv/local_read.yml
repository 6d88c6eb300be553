# The leader is cut off and still answers reads, while the others elect a new one.
name: minikv, local_read
system: minikv
options: {bugs: local_read}
duration: 3s
recovery_window: 500ms
workload: {type: register, rate: 150}
conditions:
  - {type: partition, id: cut, at: 500ms, for: 1500ms, shape: alone, nodes: leader}
success_criteria:
  data_consistency: 1.0
