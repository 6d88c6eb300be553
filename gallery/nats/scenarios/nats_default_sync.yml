---
name: NATS JetStream, all nodes lose power
system: nats
duration: 30s
recovery_wait: 90s
workload: {type: set, rate: 50, mix: {add: 0.95, elements: 0.05}, operations_per_key: 40, final_read_timeout: 90s}
conditions:
  - {type: power, action: "off", lose_unsynced: true, nodes: all, max_down: 3, at: 8s, for: 6s}
expect: lost
