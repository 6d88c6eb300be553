---
breaking_changes:
  - After its faults, a run fails unless the system accepts a write and every node serves reads and catches up, as nodes of its role did before.
minor_changes:
  - The key ``promises`` of ``system.yml`` names the promise that ``testbed try`` and ``testbed search SYSTEM`` check.
bugfixes:
  - >-
    ``promise: eventual`` waits for every acknowledged element and for late duplicates. Writes that are still arriving at
    ``final_read_timeout`` are ``unknown``, not lost.
