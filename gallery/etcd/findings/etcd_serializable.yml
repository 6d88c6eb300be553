---
title: stale reads
setting: serializable reads
fault: a member cut off
promised: >-
  A serializable read comes from one member's own data, without a quorum. It may be stale.
happened: >-
  The member that was cut off kept returning values that the others had overwritten.
instead: >-
  Keep the default reads wherever a client acts on the answer.
controls:
  etcd_linearizable: linearizable reads
