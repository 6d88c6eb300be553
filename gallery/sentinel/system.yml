---
title: Redis with Sentinel
packages: [redis-server]
units: [redis-server.service, redis-sentinel.service]
ports: {client: 6379, monitor: 26379}
data_paths: [/var/lib/redis]
config_paths: [/etc/redis, /etc/systemd/system/redis-server.service, /etc/systemd/system/redis-sentinel.service]
log_errors: [REDIS BUG REPORT START]
self_contained: true
reset:
  - kill
  - find /var/lib/redis -mindepth 1 -delete
  - in_order: systemctl start redis-server.service redis-sentinel.service
chain_episodes: true
actions:
  snapshot: redis-cli -e bgsave schedule
  rewrite_log: redis-cli -e bgrewriteaof
  save_settings: sh -c 'redis-cli -e config rewrite && redis-cli -e -p 26379 sentinel flushconfig'
  restart: {command: systemctl restart redis-server.service, stops_node: true, rolling: true, takes: 3s}
workloads: [set, counter]
promises: {set: eventual, counter: eventual} # an old primary may still answer reads
states: [leader]
send_to: leader
options:
  min_replicas:
    about: min-replicas-to-write, with a lag of at most 2 s
    variable: sentinel_min_replicas
    type: number
    default: 0
    minimum: 0
    maximum: 4
client:
  type: redis
  operations:
    health: {command: [INFO, replication], pattern: "role:master|master_link_status:up"}
    leader: {command: [INFO, replication], pattern: "role:master"}
    version: {command: [INFO, server], pattern: 'redis_version:(\S+)'}
    add: {command: [SADD, $key, $value]}
    elements: {command: [SMEMBERS, $key]}
    increment: {command: [INCR, $key]}
    count: {command: [GET, $key], default: 0}
