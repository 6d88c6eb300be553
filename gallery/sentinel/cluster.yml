---
plugin: foundation.testbed.cluster
testbed_id: gsentinel
subnet: 10.83.1.0/24
applications: [sentinel]
node_count: 3
allow_outages: true
