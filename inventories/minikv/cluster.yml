---
# Three nodes with minikv, the store with planted bugs; see roles/minikv/README.md.
plugin: foundation.testbed.cluster
testbed_id: minikv
provider: container
node_count: 3
topology: mesh
partition_tolerance: true
allow_outages: true
subnet: 10.77.60.0/24
applications: [minikv]
resource_limits:
  memory: 512M
  cpus: 1
  pids: 512
  disk: 1G
