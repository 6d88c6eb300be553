---
name: RabbitMQ with a mirrored queue and autoheal, a node cut off
system: rabbitmq
duration: 55s
recovery_wait: 120s
workload:
  type: queue
  promise: at least once
  mix: {enqueue: 1} # the queue is emptied at the end
  users: 6
  think_time: 200ms
  keys: 1
  operations_per_key: 10000
  operation_timeout: 3s
  final_read_timeout: 150s
  clients: [{to: each, options: {queue_arguments: {x-queue-type: classic}}}]
conditions:
  - {type: partition, shape: alone, nodes: n3, at: 5s, for: 25s}
expect: lost
