---
release_summary: The grid says why each cell broke and which task set that, tries fixes in a copy, and shows what has changed since the last grid.
minor_changes:
  - grid - each finding says why it broke, from recorded facts, and names the task and the template in a twin's repository.
  - grid - cells with one cause are one finding. The terminal, the page and ``summary.md`` lead with what to fix, the worst first.
  - grid - for five causes in systemd, a remedy is tried in a copy of the twin, and offered as Ansible tasks in ``fixes/`` if its cell holds twice.
  - grid - cells show what has changed since the last grid, or since the one that ``--since`` names. ``--fail-if-worse`` fails only on worse cells.
  - grid - the page explains each row and column, and folds the excuses into one line. A cell shows two holders of an address that broke no promise.
bugfixes:
  - grid - the cell ``stopped`` stayed undecided if another unit started the stopped one again. A hold of 5 s or more now prevents that in an episode too.
  - grid - after a change to the repository, a failed boot of the old deployed state no longer counts as a cold start.
  - The last log lines that a verdict quotes now hide secrets, and all quoted lines also hide the values in a twin's vaults.
