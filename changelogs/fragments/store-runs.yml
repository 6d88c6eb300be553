---
bugfixes:
  - >-
    ``testbed check`` of a folder no longer leaves out runs below another history. A run with only
    ``test.jepsen`` or ``test.fressian`` counts as unknown.
