---
# The local lab: five system containers on this machine, each with etcd, and one observer that generates the load.
plugin: foundation.testbed.cluster
testbed_id: local
provider: container
node_count: 5
topology: mesh
partition_tolerance: true
allow_outages: true
subnet: 10.77.0.0/24
applications: [etcd]
resource_limits:
  memory: 512M
  cpus: 1
  pids: 512
  disk: 1G
