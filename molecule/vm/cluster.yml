---
# Three virtual machines, emulated if this machine has no KVM.
plugin: foundation.testbed.cluster
testbed_id: mol-vm
provider: vm
node_count: 3
max_rate: 5
min_operation_timeout: 5s
scrape_interval: 10s
metrics: false
subnet: 10.77.27.0/24
applications: [etcd]
resource_limits: {memory: 384M}
observer_resource_limits: {memory: 768M}
