---
breaking_changes:
  - A run or an episode fails as ``crashed`` if a unit or a container dies by a signal or at its own memory limit, unless a process, power, memory
    or disk fault on its node explains that. It is unknown if the host's OOM killer ended a process of a node.
minor_changes:
  - Exits of servers that no fault caused are counted and shown with the verdict.
  - In ``system.yml``, ``never_exits`` makes every such exit a failure, and ``allowed_crashes`` accepts known crashes.
