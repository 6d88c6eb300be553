---
bugfixes:
  - What a login script prints no longer hangs a run, or disturbs ``heal``, ``verify``, ``logs``, collecting or a power switch.
  - At most ``forks`` sessions log in at once, and never more than eight. A login that a jump host drops is repeated.
  - The ``testbed`` command no longer overrides ``forks`` and ``pipelining`` of your ``ansible.cfg``.
  - Runs, searches, ``heal`` and ``verify`` work where sudo has ``requiretty``.
  - A frozen standing agent is replaced after 30 s, or 5 s after Ctrl-C. A search warns if it could not reset the system at its end.
  - A second Ctrl-C ends every command within 2 s. After the first, a suite prints its table.
  - A closed output, as with ``| head``, no longer hangs a command. A run or a search ends as after Ctrl-C.
  - The process of a lab, its playbooks, every command on a node and ``testbed logs`` have a time limit.
