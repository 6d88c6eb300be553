---
minor_changes:
  - A run with faults warns if ``system.yml`` has a ``longest_outage`` and the scenario does not judge it.
bugfixes:
  - The cost of a fault includes the requests that failed while it was being applied.
  - A step of the Molecule driver ends when Molecule is killed.
  - A ``kill`` spares the ``ExecStopPost`` command that systemd starts in response. It was sometimes killed too, which could change the verdict.
