---
# This asks for more than Galera promises, to show the difference: serializable holds only within one node.
name: MariaDB Galera with its strictest settings, serializable transactions
system: galera
options: {settings: strictest}
duration: 15s
workload: {type: list_append, promise: serializable, users: 6, think_time: 5ms, keys: 2, clients: [{to: each}]}
expect: G2
