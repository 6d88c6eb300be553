---
minor_changes:
  - "``testbed doctor`` lists what this machine and the project's hosts are missing, with the commands that fix it."
  - The help of every command has examples. ``docs/reference/commands.md`` is generated from it.
  - "``make docs`` builds the manual as a searchable site that works without a network."
  - The verdict ``unknown`` names its guide, in the terminal and in the report.
bugfixes:
  - The package declares numpy, and the other libraries that it imported only through its dependencies.
  - The links of the manual also work in the installed wheel and collection.
  - "``testbed status`` shows a Compose job that has succeeded as ``finished``. With ``--json``, each node has ``job``."
  - In the report of a search, crash points that were not tried are grey, unlike those in a failed episode.
