---
title: lost commits
setting: "`innodb_flush_log_at_trx_commit = 0`"
fault: all nodes are killed
promised: >-
  A committed transaction has reached every node. With this setting, each node writes its log once a second.
happened: >-
  After all servers were killed, no node had the last commits.
instead: >-
  Keep `innodb_flush_log_at_trx_commit = 1`, unless the nodes cannot fail together.
controls:
  galera_flush_at_commit: "`innodb_flush_log_at_trx_commit = 1`"
