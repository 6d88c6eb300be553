---
name: a load test with two generators
system: etcd
duration: 20s
workload: {rate: 60, generators: 2}
success_criteria:
  error_rate: 0.05
  throughput: 55
