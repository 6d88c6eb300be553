---
# The smallest etcd that survives a fault, for containers inside one emulated machine.
plugin: foundation.testbed.cluster
testbed_id: deb13
provider: container
node_count: 3
subnet: 10.77.31.0/24
applications: [etcd]
max_rate: 5
min_operation_timeout: 5s
scrape_interval: 10s
resource_limits: {memory: 384M, disk: 512M}
