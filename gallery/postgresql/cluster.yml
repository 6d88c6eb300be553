---
plugin: foundation.testbed.cluster
testbed_id: gpostgres
subnet: 10.83.3.0/24
node_count: 2
partition_tolerance: 1
allow_outages: true
nodes:
  - {name: n1, applications: [postgresql], resource_limits: {memory: 1G}}
