---
major_changes:
  - A run keeps one session with each host, and starts as soon as all are ready. Run ``testbed up`` once on an existing lab.
minor_changes:
  - Suites and ``--repeat`` no longer start Ansible for each run, except for scenarios with ``options`` or a locustfile, or after a change to a role.
  - New commands are ``testbed reset``, ``report``, ``lock`` and ``unlock``. Messages name these commands instead of playbooks.
  - "``testbed check`` and ``testbed try`` do not start Ansible, unless ``-e`` or ``-v`` is given."
  - "``testbed new`` writes a ``.gitignore``."
  - The checks of workloads stay on the controller, so a change to one needs no deployment.
  - Before a run, a system may take six operation timeouts to become healthy, and at least 5 s.
  - "``testbed run`` deploys changed clients, workloads and roles by itself. ``testbed up`` skips the steps for which
    nothing has changed, unless ``--force`` is given; ``self_contained`` in ``system.yml`` allows that for a role."
  - A step of ``reset`` can be ``kill``, or a command that runs on one node after the other. All example systems have a ``reset``.
  - A run starts at a whole second only if it has a ``link`` fault.
bugfixes:
  - A load generator could crash if an operation was due just when a load profile touched a rate of 0.
