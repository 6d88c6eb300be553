---
# Three nodes that an earlier release creates.
plugin: foundation.testbed.cluster
testbed_id: mol-0-22
node_count: 3
subnet: 10.77.119.0/24
applications: [etcd]
resource_limits:
  memory: 512M
  cpus: 1
  disk: 1G
