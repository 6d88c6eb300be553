---
bugfixes:
  - power - two runs that use ``lose_unsynced`` on the same node no longer read or remove each other's test files.
