---
release_summary: The testbed finds, shrinks and certifies failures by itself.
major_changes:
  - "``testbed search`` tries random fault plans, shrinks those that fail, and writes each as a scenario with its measured failure rate.
    ``testbed regress`` runs these findings again, and ``testbed merge`` merges the shards of a search."
minor_changes:
  - The new system ``minikv`` is a small Raft store with six bugs that can be switched on. ``make search`` finds one.
  - A stage of a pipeline can have ``searches`` and ``regress``.
  - For ``max_down``, a node counts as up from the end of a ``process`` fault, and no longer 5 s later.
  - The controller needs ``scipy``.
bugfixes:
  - A partition that ends while another one still blocks the same peer is proved.
  - A service comes back after more kills in ten seconds than systemd's default start limit allows.
  - A kill with ``hold`` is proved even if systemd is slow to stop the unit.
  - A long run starts up to 3 s later, so that a machine that stalls for a moment does not miss its start.
  - Underscores, tildes, entities, addresses and the marks of lists stay text in ``summary.md``.
  - A log with an unquoted value of several words is ``unknown``; only the first word was compared.
