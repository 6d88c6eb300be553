---
name: PostgreSQL at repeatable read
system: postgresql
duration: 10s
workload:
  type: list_append
  promise: serializable
  users: 8
  think_time: 2ms
  keys: 1
  operations_per_key: 200
  clients: [{to: any, options: {isolation: repeatable read}}]
expect: G2
