---
bugfixes:
  - A database load no longer creates its table on a replaced host before the restore. That made a correct restore fail.
