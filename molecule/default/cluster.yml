---
# Three nodes for `molecule test`, with a different name, bridge and subnet than the user's own lab.
plugin: foundation.testbed.cluster
testbed_id: molecule
node_count: 3
subnet: 10.77.2.0/24
applications: [etcd]
resource_limits:
  memory: 512M
  cpus: 1
  disk: 1G
