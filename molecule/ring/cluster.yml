---
# Four nodes in a ring, with 5 to 10 ms per link; opposite nodes are two links apart in both directions.
plugin: foundation.testbed.cluster
testbed_id: mol-ring
node_count: 4
topology: ring
network_latency: {min: 5, max: 10, unit: millisecond}
subnet: 10.77.21.0/24
applications: [etcd]
resource_limits:
  memory: 512M
  cpus: 1
  disk: 1G
