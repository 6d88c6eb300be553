---
release_summary: >-
  Upgrades keep your runs, labs and files, and the testbed starts on more machines. To upgrade a lab, run ``testbed up``;
  docs/upgrading.md has the details. Several commits called themselves 0.2.0, so the breaking changes are those since the first one, 6b88768.
major_changes:
  - What was written against a release keeps working, and what it stored keeps opening. docs/interface.txt lists the public interface.
minor_changes:
  - Every stored record states its format, and a run states the testbed's version. ``testbed --version`` prints it.
  - If judging a run again changes its verdict, the earlier results and report are kept beside the new ones.
  - Client options of a ``client.py`` without ``client_options`` are accepted again, with a warning in the terminal and the report.
  - A system may use the workloads of another one again.
  - The Molecule scenarios are in ``molecule/`` again; ``extensions/molecule`` links to it.
  - "``ansible-doc`` marks internal plugins."
breaking_changes:
  - A fault that takes nodes out of service needs ``nodes``, and counts against ``max_down``. To hit every node, write ``nodes`` as ``all``
    and ``max_down`` as their number.
  - A ``mix`` sends only the operations that it names, and the run prints those that it leaves out. Give each operation that you want a share.
  - The modules that are steps of a run (admit, ask_state, collect, confirm, power_program, preflight, stage, steady_state, watch) read the
    run's ``folder`` instead of their other arguments. Call them as playbooks/carry_out.yml does, or import the playbook ``run``.
  - A run fails if its system logs a line that matches ``log_errors`` of its ``system.yml``, such as a panic of etcd. To allow such lines,
    set ``log_errors`` in ``success_criteria`` to their number.
deprecated_features:
  - In ``system.yml``, write ``client_packages`` instead of ``observer_packages``.
  - In a scenario, write ``workload.users`` instead of ``workload.max_in_flight``.
  - In a contract, remove ``requirement``.
  - The imports ``client_http`` of the role etcd, ``agent.fault``, ``agent.values``, ``exit_status``, ``criteria`` and ``fault_action`` have
    moved. The warning names the new place.
  - Use ``make nodes slow labs`` instead of ``make integration``, and ``make machines`` instead of ``make vm``, ``vm-short`` and ``apart``.
bugfixes:
  - The playbook ``report`` no longer destroys the result of a run of format 1, and plans of that format run again. A run that cannot be
    read is refused and left untouched.
  - A new release no longer recreates nodes. If your own change does, a warning says which nodes lose their data and why.
  - The playbooks ``heal`` and ``lock`` and the module ``fault_info`` work on nodes whose agent is from an earlier release, or damaged.
  - The playbook ``lock`` heals and locks a host that is switched off, or whose disk is full.
  - If existing virtual machines fail to start, their lab is no longer removed.
