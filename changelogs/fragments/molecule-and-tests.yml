---
minor_changes:
  - The Molecule driver ``molecule-testbed`` makes a sealed lab of a scenario's ``platforms``,
    and runs faults under load as its ``side_effect`` (docs/molecule.md).
  - The key ``verify`` of ``system.yml`` names testinfra tests and playbooks, which judge health before the faults and recovery after them (docs/your-tests.md).
bugfixes:
  - The failed checks of a role are listed under their own path, and no longer under ``roles/network/``.
