---
minor_changes:
  - foundation and mabeam send fewer and larger transactions to etcd. ``agent_coordination_burst`` passes on two cores, and is part of the pipeline.
  - foundation has the options ``detect_after``, ``safe_after`` and ``election_timeout``. Its inventories set ``etcd_pre_vote``.
  - In ``high_frequency_trading``, each of the 200 users keeps one account.
  - The command ``testbed regress`` names the causes of void runs.
bugfixes:
  - The scenario ``foundation_memory_pressure_with_partitions`` has enough users to send its rate.
  - The final read of the workload ``events`` ends if a client had not subscribed before. Such a run was ``unknown``, and a search reported ``no-answer``.
