---
minor_changes:
  - The ``testbed`` command completes the names of nodes.
  - The folder of several runs is now named ``<time>-suite`` instead of ``<time>-all``.
