---
minor_changes:
  - >-
    ``make test`` is shorter, shows its progress and CPU time, and tests a role, a Compose file and a playbook on real nodes.
    Molecule, ``ansible-test sanity`` and more of the slow tests run only in ``make test-all``.
  - >-
    ``make unit`` leaves out slow tests; ``make unit-all`` runs them too. ``make lint-quick`` leaves out ``ansible-test sanity``.
    ``make test-labs`` runs the slow lab tests that need no virtual machine, and resumes.
