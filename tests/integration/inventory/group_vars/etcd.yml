---
# Otherwise a member that returns can leave the cluster without a leader for seconds, when a fault needs one.
etcd_pre_vote: true
