---
# Three linked nodes, and a fourth behind one of them; one link is slower in one direction.
plugin: foundation.testbed.cluster
testbed_id: mol-custom
node_count: 4
topology: custom
links:
  - [n1, n2]
  - {between: [n2, n3], latency: 12ms, back: 6ms}
  - [n3, n1]
  - [n3, n4]
network_latency: {min: 5, max: 10, unit: millisecond}
subnet: 10.77.23.0/24
applications: [etcd]
resource_limits:
  memory: 512M
  cpus: 1
  disk: 1G
