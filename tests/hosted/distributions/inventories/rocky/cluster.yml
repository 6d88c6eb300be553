---
plugin: foundation.testbed.cluster
testbed_id: rocky
subnet: 10.77.147.0/24
applications: [pages]
partition_tolerance: 1
resource_limits: {memory: 2G}
image: {from: rocky-host}
twin:
  inventories: [hosts]
  playbooks: [site.yml]
  users: [deploy]
  networks: [{subnet: 10.77.145.0/24}]
  downloads: [dl.rockylinux.org, dl.fedoraproject.org]
nodes:
  - {name: web1, interfaces: {eth0: 10.77.145.11}, groups: [web]}
  - {name: web2, interfaces: {eth0: 10.77.145.12}, groups: [web]}
