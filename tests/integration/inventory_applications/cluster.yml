---
# Three nodes in a ring, one with foundation, one with mabeam, one
# with both, and 10 to 100 ms between them.
plugin: foundation.testbed.cluster
testbed_id: iapps
node_count: 3
topology: ring
network_latency: {min: 10, max: 100, unit: millisecond}
subnet: 10.77.44.0/24
nodes:
  - {name: n1, applications: [etcd, foundation]}
  - {name: n2, applications: [etcd, mabeam]}
  - {name: n3, applications: [etcd, foundation, mabeam]}
resource_limits:
  memory: 512M
  cpus: 1
  disk: 1G
