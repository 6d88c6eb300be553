---
bugfixes:
  - An inventory's folder may contain ``known_hosts``, ssh keys, certificates and the files that ``cluster.yml`` names.
    None of their lines becomes a host. For ``ansible-playbook`` in an existing project, files that sort before
    ``cluster.yml`` need the line ``enable_plugins`` of ``docs/exit-statuses.md`` in its ``ansible.cfg``.
  - A syntax error in ``cluster.yml``, ``group_vars`` or ``host_vars`` ends ``testbed`` with one line and status 12.
  - An etcd with one member passes its health check.
  - If a node cannot be switched on or removed because its disk is in use, the error names the processes that hold it.
  - On slow hosts, an episode waits as long for its start as a run does, and checking the hosts no longer uses up the
    budget of a search.
