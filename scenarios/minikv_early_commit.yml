---
# yaml-language-server: $schema=../schemas/scenario.schema.json
name: minikv that commits too early
description: A paused follower does not show the planted bug. `testbed search` finds a fault that does.
system: minikv
options: {bugs: early_commit}
duration: 10s
workload: {type: set, rate: 100}
conditions:
  - {type: process, action: pause, nodes: [n3], at: 3s, for: 2s}
success_criteria:
  data_consistency: 1.0
