# Faults of 0.2 s, between whole seconds. systemd restarts etcd one second after a kill.
name: short faults
system: etcd
duration: 7s
recovery_window: 500ms
workload: {rate: 100}
conditions:
  - {type: partition, id: cut, at: 123ms, every: 450ms, count: 3, for: 200ms, shape: halves}
  - {type: partition, id: leader, at: 1500ms, every: 450ms, count: 3, for: 200ms, shape: alone, nodes: leader}
  - {type: process, id: pause, at: 2900ms, every: 450ms, count: 3, for: 200ms, action: pause, nodes: [n3]}
  - {type: process, id: kill, at: 4300ms, every: 1500ms, count: 2, for: 200ms, action: kill, nodes: [n3]}
success_criteria:
  data_consistency: 1.0
