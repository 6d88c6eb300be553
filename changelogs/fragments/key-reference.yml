---
minor_changes:
  - The reference of all keys, of the faults' parameters and of the excuses is generated from the code. ``system.yml`` has its own page.
  - Editors get schemas for ``cluster.yml`` and ``system.yml``. ``testbed new`` copies the schemas into ``.testbed-schemas/``, and links them.
