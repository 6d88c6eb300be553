---
plugin: foundation.testbed.cluster
testbed_id: ubuntu
subnet: 10.77.146.0/24
applications: [pages]
partition_tolerance: 1
resource_limits: {memory: 1G}
image: {from: "ubuntu:24.04"}
twin:
  inventories: [hosts]
  playbooks: [site.yml]
  users: [deploy]
  networks: [{subnet: 10.77.145.0/24}]
  downloads: [archive.ubuntu.com, security.ubuntu.com]
nodes:
  - {name: web1, interfaces: {eth0: 10.77.145.11}, groups: [web]}
  - {name: web2, interfaces: {eth0: 10.77.145.12}, groups: [web]}
