---
release_summary: >-
  One judge, made of rules, that excuses only what a fault explains.
  ``docs/upgrading.md`` lists what no longer passes.
major_changes:
  - The judge is a list of rules. ``results.json`` has their ``judgements``, each with its excuse. An error in one rule makes only that rule ``unknown``.
  - A search asks a hung system again, while the other labs are idle and before any reset. It no longer repeats the plan.
minor_changes:
  - Whatever was excused or not checked is shown with the verdict of a run, a search and ``regress``.
  - "``system.yml`` has the keys ``recovery_step_after`` and ``failover``."
  - A search of a ``queue`` mostly sends only enqueues, and every search keeps the scenario's ``detection_power``.
  - Campaigns and findings have format 7.
bugfixes:
  - Damage to a minority no longer excuses the other nodes.
  - A pause, a kill, a restart, a stop or a reboot no longer excuses a segfault.
  - A fault excuses errors in a node's log only while it lasts.
  - Needing the ``recovery_step`` is a failure, except after an outage or a fault under ``recovery_step_after``.
  - A run is ``unknown`` if unanswered operations excuse nine in ten planted losses.
  - "``regress`` is ``unknown`` if the check or the log pattern of a finding is gone."
  - A full stop in the name of a check no longer cuts the headline of its finding, and a name in other letters no longer becomes ``unnamed``.
