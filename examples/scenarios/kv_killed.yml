---
# All keys: docs/reference/scenarios.md.
name: kv, killed once
system: kv
duration: 15s
workload: {type: register, rate: 50}
conditions: # FILL IN: your faults; docs/reference/faults.md lists them
  - {type: process, action: kill, nodes: [n1], at: 4s, for: 3s}
success_criteria: # FILL IN: your promises; docs/reference/criteria.md lists them
  data_consistency: 1.0
