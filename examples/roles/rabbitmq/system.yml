---
title: RabbitMQ
packages: [rabbitmq-server]
units: [rabbitmq-server.service]
ports: {client: 5672}
self_contained: true
reset:
  - kill
  - find /var/lib/rabbitmq/mnesia -mindepth 1 -delete
  - systemctl start rabbitmq-server.service
chain_episodes: true
workloads: [queue]
promises: {queue: at least once}
client:
  type: amqp
  user: guest
  password: guest
  queue_arguments: {x-queue-type: quorum} # classic queues deliver messages again after a crash
  operations:
    health: {action: declare}
    enqueue: {action: publish}
    dequeue: {action: get}
