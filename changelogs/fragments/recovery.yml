---
breaking_changes:
  - After the faults, every replica must hold the load's own keys, as far as the promise demands. A replica that
    skipped what it had missed now fails as ``replica differs``.
  - After the faults, the load's keys must take writes again, through every node whose present role took writes
    before. The new failures are ``locked keys`` and ``refuses writes``. These writes are in the history, in phase
    ``rewrite``, but not in the load's figures.
minor_changes:
  - A workload of your own can set ``can_be_revisited`` and define ``rewrite`` to have its keys checked after the faults.
