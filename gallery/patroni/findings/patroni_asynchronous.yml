---
title: lost commits
setting: asynchronous replication
fault: the primary cut off
promised: >-
  A commit is on the primary's disk. Standbys get it later.
happened: >-
  The primary kept committing until it noticed that it could not renew its lock. A standby was promoted without those rows.
instead: >-
  Switch on `synchronous_mode`. Without `synchronous_mode_strict`, a primary that has no standby left still commits alone.
controls:
  patroni_synchronous: "`synchronous_mode`"
