---
release_summary: Slow links are as slow as they say, options apply faster, and ``testbed status`` shows a cluster.
minor_changes:
  - "``testbed status`` shows the nodes, their health, the active faults and the start time, also with ``--json``."
  - "``link`` has ``in_order``, with which jitter reorders no packet. The short form ``network_latency`` sets it."
  - A run says when its own ``users`` were the limit.
  - A role that only has to apply a scenario's options gets ``testbed_options_only``. etcd, foundation and mabeam then skip their installation.
  - Without a terminal, a long step prints its current task about every 20 seconds.
  - In the grid, a single host stays cut off for at least 16 s, which shows outages at a failback.
  - mabeam takes asynchronous bids. The workloads ``trading`` and ``consensus_rounds`` send those, and whole rounds of voting.
  - The pipeline's performance stage demands 1,000 trading operations a second (``trading_throughput``).
  - The scenarios of memory pressure have no partition, and their faults last for the whole run. ``foundation_memory_pressure_and_a_partition`` has one.
  - The inventories ``foundation``, ``foundation-5`` and ``local-6`` keep at least five members of etcd.
  - "``make scenarios`` runs every shipped scenario against its expected verdict, and ``make contracts`` checks the services of a lab."
  - "``metrics: false`` in ``cluster.yml`` leaves out the exporters and Prometheus."
  - "``up`` measures the speed of virtual machines, scales the agent's waits by it, and warns if the host cannot carry the lab."
  - An action that is a playbook can run ``twice``. The grid uses that to tell settings that were never saved from tasks that always change.
  - "``fault_info`` returns ``enrolled``."
bugfixes:
  - Through NFQUEUE, TCP messages took much longer than the requested delay, in link faults and in topologies.
  - A link fault that the kernel does not start came some tenths of a second late.
  - Criteria on memory are refused on attached hosts, where they were always ``unknown``.
  - "``down`` could fail with ``No such file or directory`` when it removed the last lab of a machine without systemd, and left the lab's keys."
  - A removed member of etcd that returned together with other nodes could take an outdated member list, and then failed to start or to join.
