---
minor_changes:
  - Partitions start and end at any millisecond. A partition with ``after`` no longer waits for the next whole second.
  - The kernel starts and ends ad hoc partitions too, so a clock fault on the same node can shift them.
  - Partitions, pauses and kills are proved from 0.2 s.
  - With ``nodes`` set to ``leader`` or ``followers``, each node asks only for the leader, 0.1 s before the start. After
    a late answer, ``for`` counts from the answer. A ``client.py`` can offer ``leader_status()`` for this.
  - "``recovery_window`` in a scenario sets how long requests must keep succeeding for ``recovery_time``; 5 s by default."
bugfixes:
  - A service could stay down or paused after the run if a ``process`` fault started about a second after the end of
    another.
  - A fault of less than 1 s is proved only if it was observed for half of its length. It could start after its planned
    end and still be proved.
