---
major_changes:
  - A server that does not come back after a run is a failure, with its last log lines. ``recovery_step`` in ``system.yml`` names a command
    that an operator would have to run first.
  - A timing or availability criterion that is missed on a starved machine is ``unknown``. ``excuse_starvation`` in a scenario switches this off.
minor_changes:
  - The report names the node that a fault on the leader hit, says in words what the node lanes show, and folds unremarkable log lines away.
  - A suite resets a system that a run left unhealthy, and its table gives the reason of each run that did not pass.
  - The playbook ``healthy`` checks that every system is healthy.
bugfixes:
  - Partitions of the shapes ``bridge`` and ``one_way`` can be proved in a scenario.
  - Two systems with the same ``log_paths`` no longer lose their node's records. If records cannot be collected, the verdict says why.
  - A run that ``lock.yml`` ended says so. No criterion or check passes if nothing was answered.
  - Refused requests are no longer called unanswered, and a node that refuses every write is not drawn as up.
  - The documented examples of faults that take nodes down name their nodes.
