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
  operations:
    health: {action: declare}
    enqueue: {action: publish}
    dequeue: {action: get}
