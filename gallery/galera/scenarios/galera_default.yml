---
# This asks for more than Galera promises, to show the difference: by default, reads do not wait for replication.
name: MariaDB Galera with its default settings
system: galera
duration: 15s
workload: {type: register, users: 6, think_time: 5ms, keys: 2, clients: [{to: each}]}
expect: stale
