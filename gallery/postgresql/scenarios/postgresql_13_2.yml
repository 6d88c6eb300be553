---
name: PostgreSQL 13.2 at serializable
system: postgresql
options: {release: "13.2"}
duration: 30s
workload:
  type: list_append
  promise: serializable
  users: 8
  think_time: 2ms
  keys: 1
  operations_per_key: 10
  clients: [{to: any, options: {isolation: serializable}}]
success_criteria: {data_consistency: 1.0}
