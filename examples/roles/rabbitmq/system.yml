---
title: RabbitMQ
packages: [rabbitmq-server]
units: [rabbitmq-server.service]
ports: {client: 5672}
workloads: [queue]
client:
  type: amqp
  user: guest
  password: guest
  queue_arguments: {x-queue-type: quorum} # classic queues deliver messages again after a crash
  operations:
    health: {action: declare}
    enqueue: {action: publish}
    dequeue: {action: get}
