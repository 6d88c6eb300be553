---
title: Redis
packages: [redis-server]
units: [redis-server.service]
ports: {client: 6379}
self_contained: true
reset:
  - kill
  - find /var/lib/redis -mindepth 1 -delete
  - systemctl start redis-server.service
chain_episodes: true
workloads: [register, set, queue, counter, unique_ids]
client:
  type: redis
  operations:
    read: {command: [GET, $key]}
    write: {command: [SET, $key, $value]}
    cas:
      command: [EVAL, "return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('SET', KEYS[1], ARGV[2]) or 0", 1, $key, $1, $2]
      refusals: {0: mismatch}
    add: {command: [SADD, $key, $value]}
    elements: {command: [SMEMBERS, $key]}
    enqueue: {command: [RPUSH, $key, $value]}
    dequeue: {command: [LPOP, $key]}
    increment: {command: [INCR, $key]}
    count: {command: [GET, $key], default: 0}
    new_id: {command: [INCR, $key]}
