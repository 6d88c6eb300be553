---
# One server for each ready-made client.
plugin: foundation.testbed.cluster
testbed_id: servers
subnet: 10.82.0.0/24
node_count: 4
nodes:
  - {name: n1, applications: [postgres]}
  - {name: n2, applications: [mariadb]}
  - {name: n3, applications: [redis], image: {release: trixie}}
  - {name: n4, applications: [rabbitmq]}
