---
minor_changes:
  - A search pauses Prometheus and the exporters, which its episodes do not use. They go on when it ends, and at the latest with the next run, ``up`` or ``heal``.
  - An episode starts fewer commands, and a client may offer a cheaper ``short_status()`` for it.
bugfixes:
  - Busy labs of containers no longer starve the controller of their search.
  - After a reset, the members of etcd no longer wait two seconds for each other.
