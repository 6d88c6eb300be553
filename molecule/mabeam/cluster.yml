---
# Four nodes with the systems foundation and mabeam, each with an etcd member.
plugin: foundation.testbed.cluster
testbed_id: mol-mabeam
node_count: 4
subnet: 10.77.41.0/24
applications: [etcd, foundation, mabeam]
resource_limits:
  memory: 512M
  cpus: 1
  disk: 1G
