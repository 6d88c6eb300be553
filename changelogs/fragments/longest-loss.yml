---
minor_changes:
  - "``longest_loss`` also applies to the check ``acknowledged`` and to the workload ``set``. Duplicates, stale reads and all other anomalies still fail."
  - The ``losses`` in ``results.json`` and the cells of a grid include the writes that ``acknowledged`` or ``set`` has missed. Each loss names its ``check``, and says whether it ``is_allowed``.
bugfixes:
  - Beside a database as a load, ``longest_loss`` was accepted but had no effect on ``acknowledged`` and ``set``. A stored run of ``set`` with that key can now pass when it is judged again.
