---
name: MariaDB Galera with its strictest settings, serializable transactions on one node
system: galera
options: {settings: strictest}
duration: 15s
workload: {type: list_append, promise: serializable, users: 6, think_time: 5ms, keys: 2, clients: [{to: n1}]}
success_criteria: {data_consistency: 1.0}
