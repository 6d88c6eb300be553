---
minor_changes:
  - "``allow_outages`` in ``cluster.yml`` lets a search kill a majority or all nodes, or cut their power, and gives new containers
    a disk for that. ``testbed new`` and the gallery write it. ``durable: false`` in ``system.yml`` leaves such outages out."
  - The search's variant ``crash`` keeps its node off for its whole length, is drawn more often, and may overlap partitions.
  - A node that boots during a partition is cut off again before its servers start. The nodes that stay up prove the partition.
  - After an outage, ``recovery_step`` runs early enough for the final read.
  - The gallery's Galera has a ``recovery_step``, the option ``flush_log_at_commit``, and the scenario ``galera_lazy_flush``.
bugfixes:
  - A container's power cut with ``lose_unsynced`` let syncs in flight finish, and did not hit all of its nodes at the same time.
  - A node whose power came back at the end of a run did not finish that run.
