---
title: RabbitMQ
packages: [rabbitmq-server]
units: [rabbitmq-server.service]
ports: {client: 5672, peer: 25672}
data_paths: [/var/lib/rabbitmq/mnesia]
config_paths: [/etc/rabbitmq, /var/lib/rabbitmq/.erlang.cookie]
log_paths: [/var/log/rabbitmq]
self_contained: true
reset:
  - kill
  - find /var/lib/rabbitmq/mnesia /var/log/rabbitmq -mindepth 1 -delete
  - in_order: systemctl start rabbitmq-server.service
chain_episodes: true
actions:
  rebalance: {command: rabbitmq-queues rebalance all, takes: 8s}
workloads: [queue] # no state `leader`: each queue has its own
promises: {queue: at least once}
client:
  type: amqp
  user: guest
  password: guest
  queue_arguments: {x-queue-type: quorum}
  operations:
    health: {action: version}
    version: {action: version}
    enqueue: {action: publish}
    dequeue: {action: get}
