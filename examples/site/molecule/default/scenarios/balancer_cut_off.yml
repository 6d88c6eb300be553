---
name: the active balancer loses its network
system: website
duration: 22s
conditions:
  - {type: interface, nodes: [holder], at: 3s, for: 10s}
success_criteria:
  longest_outage: 7s
