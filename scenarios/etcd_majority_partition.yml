---
# A minority of etcd's members, two of five, is cut off: the majority must keep serving, no client may read a
# stale or lost value, and after the heal all members must serve again.
name: etcd, majority partition
description: >-
  A random minority of etcd's members is cut off from the others for twenty seconds, while clients still reach all
  members.
system: etcd
seed: 2
duration: 50s

workload:
  type: register
  rate: 200
  users: 400  # enough to keep the rate while requests to the minority wait for 1 s
  keys: 10
  operations_per_key: 200
  operation_timeout: 1s
  clients:
    - {to: each, weight: 1}
    - {to: any, weight: 5}

conditions:
  - type: partition
    id: split
    at: 10s
    for: 20s
    shape: majority
    clients: stay

success_criteria:
  system_availability: 0.9
  data_consistency: 1.0
  recovery_time: 15s
  error_rate: 0.25
