---
minor_changes:
  - "system.yml - ``load``, named checks, ``reset``, ``actions`` and ``recovery_step`` take the same forms of a command:
    text, a list of arguments, or ``{shell: TEXT}``, each with ``in``. Plain text keeps its meaning."
  - system.yml - shell syntax in a command that runs without a shell gets a warning with file and line, at the start and with the verdict.
bugfixes:
  - After a run, every system of the cluster must be healthy again, not only the scenario's. Each gets its own ``recovery_step``.
  - From a subfolder of a project, the ``testbed`` command and the fixture ``lab`` use the project's cluster instead of the demo's, and name it.
  - Playbooks take the current folder from the process, not from ``PWD``.
  - A killed ``Lab`` reverts its faults even while a process that it has forked lives on.
  - In ``testbed reset`` and ``testbed up``, a reset step whose ``{{ variables }}`` differ between nodes no longer runs after the later steps.
