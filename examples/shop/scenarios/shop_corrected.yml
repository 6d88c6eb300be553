---
name: The corrected shop, with the faults that break the other
system: shop
options: {version: corrected}
duration: 12s
conditions:
  - {type: process, action: kill, hold: true, nodes: [queue], at: 2s, for: 2s}
  - {type: process, action: pause, nodes: [payments], at: 7s, for: 3s}
