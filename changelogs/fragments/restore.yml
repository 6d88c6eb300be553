---
release_summary: Restores and partitions of floating addresses get right answers. The stored formats are unchanged.
bugfixes:
  - A database load no longer creates its table on a replaced host before the restore. That made a correct restore fail.
  - A few slow requests just before a fault that causes an outage no longer add the finding "The site fails without any fault".
  - An outage in which a host that is cut off takes the floating address too gets that diagnosis, and no advice to shorten timers.
  - The devcontainer gets the same namespace of cgroups and the same ``/run`` as the container of ``bin/testbed-container``.
  - The fix for a container that has used up its restarts names its restart policy.
