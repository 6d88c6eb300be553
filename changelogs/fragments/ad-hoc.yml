---
minor_changes:
  - heal, fault_info - ``testbed_id`` defaults to that of the inventory.
bugfixes:
  - heal - ``reverted`` also lists the faults of runs that were still active.
  - The playbook ``heal`` fails if no host has a ``testbed_id``.
