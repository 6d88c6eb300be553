---
minor_changes:
  - "``workload.value_size`` makes each write store up to 512K of random bytes beside its value. Ready-made clients send them as
    ``$filler``; a program or a ``client.py`` lists its ``sized_workloads`` in ``system.yml``."
  - "``make bench-bugs`` measures how soon a search without settings sees each of a list of published bugs."
bugfixes:
  - "The gallery's systems name their own promises, so ``testbed search SYSTEM`` no longer reports what they allow,
    such as ZooKeeper's stale reads."
