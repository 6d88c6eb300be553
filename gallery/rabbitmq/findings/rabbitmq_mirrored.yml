---
title: lost messages
setting: mirrored queue, `autoheal`
fault: a node cut off
promised: >-
  A confirmed message is on all mirrors that the queue's leader can see.
happened: >-
  Both sides of the partition confirmed messages. Then `autoheal` restarted one side, and dropped its messages.
instead: >-
  Use quorum queues.
controls:
  rabbitmq_quorum: a quorum queue
