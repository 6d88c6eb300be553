---
minor_changes:
  - "``acknowledged`` in ``system.yml`` checks that the id of each successful load command is stored exactly once."
  - The history has the ``TESTBED_ID``, the exit status and the start of the output of each load command.
  - The story of a violated check shows the request behind it, and what its sender was told.
