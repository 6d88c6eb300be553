---
name: Redis with Sentinel, no fault
system: sentinel
duration: 20s
workload: {type: set, rate: 100, clients: [{to: leader}], final_read_timeout: 60s}
success_criteria: {data_consistency: 1.0}
