---
title: lost writes
setting: "`appendfsync always`"
fault: the primary cut off
promised: >-
  A write is on the primary's disk. Replicas get it later, and Sentinel promotes one of them.
happened: >-
  The old primary kept acknowledging writes beside the new one, and discarded them when it became a replica.
instead: >-
  No setting prevents it. `min-replicas-to-write` narrows the loss from the whole partition to about `min-replicas-max-lag` plus a
  second.
controls:
  sentinel_no_fault: no fault
  sentinel_min_replicas: "`min-replicas-to-write 1` and a lag of 2 s"
