---
name: MariaDB Galera with its strictest settings
system: galera
options: {settings: strictest}
duration: 15s
workload: {type: register, users: 6, think_time: 5ms, keys: 2, clients: [{to: each}]}
success_criteria: {data_consistency: 1.0}
