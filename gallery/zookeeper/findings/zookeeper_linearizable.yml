---
title: stale reads
setting: defaults
fault: a node cut off
promised: >-
  Writes are linearizable. A read comes from one node's own data: it may be stale, but never goes back within a session.
happened: >-
  A node returned values that had already been overwritten.
instead: >-
  Write before a read that must be current. ZooKeeper's documentation says that `sync` does not strictly guarantee
  current data: it is no quorum operation, so a deposed leader may answer it.
controls:
  zookeeper_own_promise: its own promise
