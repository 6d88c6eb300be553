---
# Like inventories/local, but with 4 nodes, for the scenario split_brain.
plugin: foundation.testbed.cluster
testbed_id: local-4
provider: container
node_count: 4
topology: mesh
partition_tolerance: true
allow_outages: true
subnet: 10.77.14.0/24
applications: [etcd]
resource_limits:
  memory: 512M
  cpus: 1
  pids: 512
  disk: 1G
