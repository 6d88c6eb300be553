---
name: A locustfile on two generators
system: etcd
duration: 5s
workload: {engine: locust, users: 6, generators: 2, operation_timeout: 30s, minimum_operations: 10}
excuse_starvation: false # another lab works beside this one
success_criteria: {error_rate: 0}
