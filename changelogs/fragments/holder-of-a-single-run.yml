---
bugfixes:
  - A single ``testbed run`` now finds the ``holder`` of a floating address.
    It used to wait 10 s and assume the first host, so the run was ``unknown`` after a failover.
