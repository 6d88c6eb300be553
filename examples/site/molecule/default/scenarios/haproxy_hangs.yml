---
name: HAProxy hangs on the active balancer
system: website
duration: 22s
conditions:
  - {type: process, action: pause, unit: haproxy, nodes: [holder], at: 3s, for: 12s}
success_criteria:
  longest_outage: 7s
