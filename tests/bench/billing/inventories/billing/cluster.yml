---
plugin: foundation.testbed.cluster
testbed_id: billing
subnet: 10.77.186.0/24
applications: [billing]
partition_tolerance: 1
allow_outages: true
resource_limits: {memory: 512M, disk: 1G}
