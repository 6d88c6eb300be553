# The leader n1 is deposed, elected again and cut off. Acknowledgements of its first term confirm its reads.
name: minikv, old_acks
system: minikv
options: {bugs: old_acks}
duration: 4s
recovery_window: 500ms
workload: {type: register, rate: 150}
conditions:
  - {type: partition, id: depose, at: 500ms, for: 600ms, shape: alone, nodes: [n1]}
  - {type: partition, id: return, at: 1400ms, for: 500ms, shape: alone, nodes: leader}
  - {type: partition, id: cut, at: 2200ms, for: 1500ms, shape: alone, nodes: [n1]}
success_criteria:
  data_consistency: 1.0
