---
# Three nodes with n2 in the middle; the others reach each other only through it.
plugin: foundation.testbed.cluster
testbed_id: mol-star
node_count: 3
topology: star
hub: n2
network_latency: {min: 5, max: 10, unit: millisecond}
subnet: 10.77.22.0/24
applications: [etcd]
resource_limits:
  memory: 512M
  cpus: 1
  disk: 1G
