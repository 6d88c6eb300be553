---
minor_changes:
  - mabeam - an operation needs less CPU time, and the pipeline's performance stage demands 1,000 a second.
  - etcd - new variables ``etcd_processors`` and ``etcd_backend_batch_interval_ms``.
bugfixes:
  - "``make scenarios`` ended with an error after its first run."
