---
# Three nodes with the system foundation, each with an etcd member.
plugin: foundation.testbed.cluster
testbed_id: mol-found
node_count: 3
subnet: 10.77.26.0/24
applications: [etcd, foundation]
resource_limits:
  memory: 512M
  cpus: 1
  disk: 1G
