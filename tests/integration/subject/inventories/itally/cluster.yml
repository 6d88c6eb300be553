---
plugin: foundation.testbed.cluster
testbed_id: itally
subnet: 10.77.91.0/24
node_count: 3
partition_tolerance: 1
applications: [tally]
resource_limits: {memory: 512M, cpus: 1, pids: 512, disk: 2G}
