---
plugin: foundation.testbed.cluster
testbed_id: grabbitmq
subnet: 10.83.4.0/24
applications: [rabbitmq]
node_count: 3
allow_outages: true
resource_limits: {memory: 1G}
