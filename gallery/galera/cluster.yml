---
plugin: foundation.testbed.cluster
testbed_id: ggalera
subnet: 10.83.6.0/24
applications: [galera]
node_count: 3
allow_outages: true
resource_limits: {memory: 1G}
