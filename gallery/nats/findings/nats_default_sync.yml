---
title: lost messages
setting: defaults
fault: all nodes lose power
promised: >-
  An acknowledged message is on a majority of the replicas. Their files are synced every two minutes.
happened: >-
  After the power cut, no replica had the messages that were not yet synced.
instead: >-
  Set `sync_interval: always`, or place the replicas where they cannot lose power together.
controls:
  nats_sync_always: "`sync_interval: always`"
