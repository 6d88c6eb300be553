---
bugfixes:
  - "``testbed up`` gave up on a busy machine while its containers were still booting. They now have 120 s to answer ssh, as at a reset."
  - "On a busy machine, a twin's playbook could fail because ``sudo`` took more than Ansible's 10 s. Logins now get 60 s."
  - The map said that no request reaches an application, or its database, if a proxy opened a new Unix connection to it for each request.
  - A process fault was not proved if a unit took over 15 s to start and had no main process until then, as with ``Type=forking``. Its cell was then not checked.
  - A short run, or the boot of a reset, could fail because a host under ``single_points`` did not get the time that it is allowed.
  - A host that had to serve again in time could fail for the delay that other labs had caused. Such a cell is now repeated alone.
  - After a slow shutdown, the cell with the playbooks after a reboot could take a quarter of an hour, and still be inconclusive.
minor_changes:
  - The load that ``testbed up`` proposes for a slow page has half the ``rate``, so that the site can catch up after a restart.
release_summary: Sites that are slow to start or to stop get right answers. The stored formats are unchanged.
