---
minor_changes:
  - The ``testbed`` command completes the names of nodes.
  - The folder of several runs is now named ``<time>-suite`` instead of ``<time>-all``.
bugfixes:
  - A mistake in ``system.yml`` no longer blocks ``testbed ssh`` and ``testbed logs``.
  - The error for an unknown scenario lists the project's own scenarios, not all shipped ones.
  - A lab can be created inside a network namespace, such as that of a privileged container.
  - On a slow node, ``disk_fill`` with ``target`` 100 could leave space free.
