---
name: PostgreSQL at serializable
system: postgresql
duration: 10s
workload:
  type: list_append
  promise: serializable
  users: 8
  think_time: 2ms
  keys: 1
  operations_per_key: 200
  clients: [{to: any, options: {isolation: serializable}}]
success_criteria: {data_consistency: 1.0}
