---
title: stale reads
setting: defaults
fault: none
promised: >-
  Replication is virtually synchronous: a commit is ordered for all nodes, but each applies it later.
happened: >-
  A read on one node missed a write that another node had already acknowledged.
instead: >-
  Set `wsrep_sync_wait`. That does not make transactions serializable; see the next finding.
controls:
  galera_strictest: "`wsrep_sync_wait = 15` and `innodb_snapshot_isolation`"
