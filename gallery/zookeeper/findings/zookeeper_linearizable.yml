---
title: stale reads
setting: defaults
fault: a node cut off
promised: >-
  Writes are linearizable. A read comes from one node's own data, and never goes back within a session.
happened: >-
  A node returned values that had already been overwritten.
instead: >-
  Send `sync` before a read that should be current.
controls:
  zookeeper_own_promise: its own promise
  zookeeper_sync: "`sync` before each read"
