---
# Like inventories/local, but with 6 nodes and etcd's membership keeper, for the scenario cascading_node_failures.
plugin: foundation.testbed.cluster
testbed_id: local-6
provider: container
node_count: 6
topology: mesh
partition_tolerance: true
allow_outages: true
subnet: 10.77.16.0/24
applications: [etcd]
resource_limits:
  memory: 512M
  cpus: 1
  pids: 512
  disk: 1G
