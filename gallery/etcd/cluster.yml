---
plugin: foundation.testbed.cluster
testbed_id: getcd
subnet: 10.83.8.0/24
applications: [etcd]
node_count: 3
allow_outages: true
