---
plugin: foundation.testbed.cluster
testbed_id: gpatroni
subnet: 10.83.2.0/24
applications: [patroni]
node_count: 3
allow_outages: true
resource_limits: {memory: 1G}
