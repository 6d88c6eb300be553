---
# The nodes for kv. All keys: docs/reference/cluster.md.
plugin: foundation.testbed.cluster
testbed_id: kv
subnet: 10.81.0.0/24 # each cluster on this machine needs its own
node_count: 2
partition_tolerance: 1 # how many nodes faults may take down at once
allow_outages: true # a search may take all nodes down
# FILL IN: the example does not replicate, so only n1 runs it. For all nodes, write `applications: [kv]` instead.
nodes:
  - {name: n1, applications: [kv]}
