---
plugin: foundation.testbed.cluster
testbed_id: gnats
subnet: 10.83.5.0/24
applications: [nats]
node_count: 3
allow_outages: true
image: {release: trixie} # Debian 12's server has no sync_interval
resource_limits: {disk: 512M} # so that a power cut can lose what was not synced
