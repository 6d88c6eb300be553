# Faults in sequence, each long enough for a cluster that shares one slow processor.
name: four faults in an emulated machine
system: etcd
seed: 1
duration: 70s
workload: {rate: 5, keys: 3, minimum_operations: 50}
conditions:
  - {type: partition, id: cut, at: 4s, for: 8s, shape: alone, nodes: [n3]}
  - {type: process, id: kill, at: 17s, for: 6s, nodes: [n3], action: kill, hold: true}
  - {type: pressure, id: memory, at: 30s, for: 12s, nodes: [n2], resource: memory, target: 60}
  - {type: power, id: dark, at: 46s, for: 5s, nodes: [n3], action: "off"}
success_criteria:
  system_availability: 0.3
  data_consistency: 1.0
