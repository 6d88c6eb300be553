---
# A search that emulated machines can keep up with; an election there takes three seconds.
name: etcd on any provider
system: etcd
seed: 1
duration: 15s
recovery_wait: 2m
workload: {type: register, rate: 5, keys: 2}
search: {episode: 15s, max_faults: 2, faults: [partition, link, pause, kill]} # an action can hit etcd 21966
