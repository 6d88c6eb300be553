---
plugin: foundation.testbed.cluster
testbed_id: exshop
subnet: 10.82.60.0/24
applications: [shop]
partition_tolerance: 1
allow_outages: true
resource_limits: {memory: 512M, disk: 1G}
