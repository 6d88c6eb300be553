---
plugin: foundation.testbed.cluster
testbed_id: gzookeepe
subnet: 10.83.7.0/24
applications: [zookeeper]
node_count: 3
allow_outages: true
observer_resource_limits: {pids: 4096} # kazoo has three threads for each session
