---
major_changes:
  - A run keeps one session with each host, and starts as soon as all are ready. Run ``testbed up`` once on an existing lab.
minor_changes:
  - Suites and ``--repeat`` no longer start Ansible for each run, except for scenarios with ``options`` or a locustfile.
  - New commands are ``testbed reset``, ``report``, ``lock`` and ``unlock``. Messages name these commands instead of playbooks.
  - "``testbed check`` and ``testbed try`` do not start Ansible, unless ``-e`` or ``-v`` is given."
  - "``testbed new`` writes a ``.gitignore``."
  - The checks of workloads stay on the controller, so a change to one needs no deployment.
  - Before a run, a system may take six operation timeouts to become healthy, and at least 5 s.
