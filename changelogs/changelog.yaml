---
ancestor: null
releases:
  0.1.0:
    changes:
      known_issues:
        - network - the topologies ring, star and custom and network_latency are understood
          by the inventory and refused by the role network.
      major_changes:
        - container lab - make system containers on this machine that boot together,
          each with its own limits for memory, CPU and number of tasks.
        - etcd - deploy a member on each node, ask it for its health, and load it.
        - faults - cut a cluster into groups by rules that the kernel begins and ends
          by itself, with proof that the cut held and that nothing is left of it.
        - inventory - expand a short description of a cluster into hosts, addresses
          and groups.
        - judge - check registers for linearizability, measure criteria, and write
          results, JUnit and a report that opens offline.
        - load - send operations in an open loop and record every invocation and completion.
        - scenarios - add etcd_majority_partition, which etcd passes, and etcd_stale_reads,
          which it must fail.
      release_summary: 'The first release is the thinnest slice that is the whole
        product. One command makes a five-node cluster, deploys

        etcd on it, loads it, cuts it in two, heals it, checks the recorded history
        for linearizability and leaves a report.'
    fragments:
      - 0.1.0.yml
    modules:
      - description: Start a run or refuse it
        name: admit
        namespace: ''
      - description: Bring home what a run left on a node
        name: collect
        namespace: ''
      - description: Check a scenario against the cluster and compile it into a plan
        name: compile
        namespace: ''
      - description: Confirm that every host is armed
        name: confirm
        namespace: ''
      - description: Root file systems for the nodes of a container lab
        name: container_image
        namespace: ''
      - description: A lab of system containers on this machine
        name: container_lab
        namespace: ''
      - description: The marker that a host belongs to a testbed
        name: enrolment
        namespace: ''
      - description: Make a node whole again
        name: heal
        namespace: ''
      - description: Wait until a node's own system says that it is healthy
        name: healthy
        namespace: ''
      - description: Install the agent on a node
        name: install_agent
        namespace: ''
      - description: Judge a run from its records and write the report
        name: judge
        namespace: ''
      - description: Whether a node is fit for a run
        name: preflight
        namespace: ''
      - description: Whether a host reaches its peers
        name: reach
        namespace: ''
      - description: Hand a node its part of a run and arm it
        name: stage
        namespace: ''
      - description: Whether every system of the cluster is healthy
        name: verify
        namespace: ''
      - description: Show how a run goes on
        name: watch
        namespace: ''
    plugins:
      callback:
        - description: Ends the playbook with a status that tells its cause
          name: verdict
          namespace: null
      filter:
        - description: What each host answered to a registered task
          name: answers
          namespace: null
        - description: Options of the container modules from inventory variables
          name: lab_nodes
          namespace: null
      inventory:
        - description: Hosts and groups from a short description of a cluster
          name: cluster
          namespace: null
    release_date: '2026-11-24'
  0.2.0:
    changes:
      breaking_changes:
        - The modules that are steps of a run take only the run's ``folder``.
        - plan.json - the format is 2; plans of earlier versions must be compiled
          again.
        - scenarios - ``max_in_flight`` of ``workload`` is now ``users``.
        - scenarios - a ``mix`` that is given is the whole mix; operations that it
          leaves out are not sent.
        - system.yml - ``observer_packages`` is now ``client_packages``, as nodes
          can generate load, too.
      bugfixes:
        - A compare-and-set that was never sent made the whole history unreadable.
        - A file of YAML that nests deeper than a hundred levels is refused by its
          line, not by an exception.
        - A host that has lost its power is unreachable after a quarter of a minute;
          ssh waited for it without an end.
        - A memory pressure that takes seconds to fill a node's memory has begun when
          it begins to fill it.
        - A mistake in a report no longer loses the verdict.
        - A node that asked for its place while another was made a voter waited for
          seconds for an answer that never comes.
        - A node that is removed gives its disk back also while others live.
        - A run that was refused keeps its reasons and its status when it is judged
          again.
        - A steady state by PromQL asks the Prometheus of the testbed.
        - A violation is no longer lost because explaining it took too long.
        - A workload that does not exist is refused where ``system.yml`` names it,
          no longer when a scenario wants it.
        - An ad hoc fault is given more time where a busy node was not ready in time;
          it failed with "the start instant had passed".
        - An observer has eight times a node's share of busy processors, so that its
          generator is not late.
        - Durations, shares and rates of faults are said with their units.
        - Labs on a machine run by systemd can be destroyed.
        - Load generators and services take as many open files as they may. Beyond
          a thousand waiting operations each further one looked like a node out of
          reach.
        - More hosts than the kernel remembers neighbours of are refused before any
          is made; they booted, and could not reach each other.
        - More nodes than the machine's inotify instances allow are refused before
          any is made.
        - No criterion passes on a record that was cut short.
        - No fault cuts the controller off, whether it is named by address, by name,
          or known to the node alone.
        - Nodes that are down at once are counted at each instant, with the time they
          need to boot.
        - Of machines node_exporter tells only what is read; all its collectors, once
          a second, took half an emulated processor.
        - Partitions refuse nodes beside groups, and sides that need each other on
          a state of the system.
        - Runs whose steady state came back have a junit.xml again.
        - Tasks and ad hoc commands refuse keys that mean nothing to them, ids and
          seeds that are none, and more nodes off at once than the cluster bears.
        - Two faults of one name are refused, also where one is a repetition.
        - What an overloaded generator measures is ``unknown`` where it would fail,
          as the system may not be at fault.
        - cluster.yml - a system whose role has no ``system.yml`` is no longer just
          called unknown.
        - data_consistency - keys that a checker gave up on no longer count as inconsistent.
        - etcd - a write that fails because the quota is used up counts as indeterminate,
          as etcd may have made it.
        - faults - errors name the role that prepares a host, and say where ``testbed_id``
          or root is missing.
        - faults - on plain inventories, tasks and commands know all hosts by name,
          look up addresses, and may take down one host at a time.
        - heal, run - say in one line that no node of the testbed answers.
        - node - the role works with any inventory that has a ``testbed_id``.
        - power, disk - ad hoc faults of the provider ignored the enrolment of the
          host.
        - report - a run that there is not is answered with each name once.
        - run, site - refuse ``--limit`` in one line; they ended in an undefined variable,
          or did nothing and succeeded.
        - several observers - they rewrote the run's record through one temporary
          file.
        - stage - two runs that began at the same moment could share the nodes.
        - system.yml - a workload that belongs to another system is refused there;
          its load generator failed in the run.
        - verdict - other callbacks, such as ``profile_tasks``, write their statistics
          also when a playbook fails.
      major_changes:
        - contracts - what a service promises is a file (``roles/SYSTEM/contracts/*.yml``),
          and one checker holds the running services against it - inputs, answers
          and side effects (docs/contracts.md, the playbook contracts).
        - foundation - the specification's own system as a real service on etcd, its
          ProcessRegistry first (docs/foundation.md, inventories/foundation).
        - lock - the playbooks lock.yml and unlock.yml. A locked host refuses every
          run and every fault, from any controller.
        - mabeam - the specification's Coordination as a real service on etcd, with
          agents that are processes (docs/mabeam.md, inventories/mabeam).
        - mabeam - the specification's Economics as a real service on etcd, with auctions,
          payments that are made once for each key, market data and reports (docs/mabeam.md).
        - power - faults on hosts that exist, by Redfish, IPMI or the host's own kernel
          (sysrq), and on virtual machines, by libvirt; a kernel that panics, where
          it is the node's own. What each provider and each switch can do is a table
          made from the code, docs/providers.md.
        - provider ``baremetal`` - hosts that exist and belong to somebody. Their
          keys are checked before anything is said to them, what would be installed
          is shown and asked about, and a release puts every host back exactly as
          it was, also after a reboot in the midst (``docs/baremetal.md``, ``inventories/lab``).
        - provider ``vm`` - ``vm.hypervisor`` has the machines on another machine,
          which is reached over ssh; power cuts are done there, and end whatever becomes
          of the controller (``docs/vm.md``).
        - provider ``vm`` - virtual machines through libvirt, with KVM where it works
          and emulated where it does not, from the root file systems of containers
          or from a cloud image of the user's own (``docs/vm.md``, ``inventories/vm``).
      minor_changes:
        - A generator takes half the processor time, as its requests no longer go
          through aiohttp; observers need python3-httptools for it.
        - 'A locustfile can be the load of a scenario (``engine: locust``).'
        - A power cut may lose what was not fsynced, and a node's own disk may be
          slow or fail.
        - A saved plan.json runs again as it is.
        - A scenario may say for how many nodes it is (node_count).
        - A system may declare where it serves metrics, and which of them are kept.
        - A wheel brings the ``testbed`` command; ``repeat`` runs a scenario with
          several seeds.
        - Clients for HTTP, SQL, Redis and AMQP are described in ``system.yml``; ``try_client``
          tries one without a lab.
        - Conditions may begin and end on states of the system, choose nodes by seed
          or by state, and repeat.
        - Conditions take after, jitter of every, and nodes by group and role, whole
          or a share of them.
        - Conditions take end, beyond which no repetition lasts. The specification's
          words take id, at, max_down and affected_percentage, and end where the system
          is left to recover (docs/scenarios.md).
        - Errors of scenarios and inventories name the line, and all mistakes of a
          condition are told at once.
        - Every run is monitored. Nodes export what they use of their own limits,
          the observer's Prometheus sees them and the systems once a second, and probes
          go through every node four times a second (docs/monitoring.md). What was
          seen is saved with the run.
        - Experiments of the Chaos Toolkit are run as scenarios; what has no counterpart
          is named (docs/chaos-toolkit.md).
        - Faults and load are live metrics, which ``observer_remote_write`` sends
          to your own Prometheus.
        - Scenarios set options of their system, such as etcd's election_timeout,
          for the time of the run.
        - Scenarios take steady_state, recovery_wait, abort_conditions and criteria
          measured by PromQL.
        - Systems are found in your own project and in other collections; ``new_system``
          writes an example.
        - The catalogue of faults - partition, link, process, power, disk, pressure,
          disk_fill, clock, storage, name_service - in scenarios, as tasks and ad
          hoc, with evidence and a lease (docs/faults.md).
        - The container provider gives nodes disks of their own size (resource limit
          disk).
        - The criteria memory_usage, gc_pressure, every checker by its name, and any
          PromQL expression (docs/criteria.md).
        - The criterion partition_detection_time judges how soon members without a
          majority say so.
        - The inventory's ``image`` sets the nodes' Debian release, package sources
          and own builds.
        - The module power takes max_down.
        - The report tells what it has no room to draw.
        - The specification's chaos scenarios and partition tests are shipped, with
          its figures (docs/scenario-library.md).
        - What 3 to 40 nodes cost, and what more would, is measured and drawn (``make
          bench-scale``, ``docs/scale.md``).
        - ask_state, steady_state - the steady state is checked before a run and after
          it.
        - cluster.yml - ``min_operation_timeout`` gives operations the time that a
          slow environment needs; the report says so.
        - cluster.yml - ``scrape_interval`` says how often figures are looked at;
          ``$__rate_interval`` in a query stands for four of them.
        - cluster.yml - max_rate lowers the load of every scenario, and the probes,
          to what a slow environment bears; the report says so.
        - cluster.yml - topologies ring, star (with its hub) and custom (links, each
          with a latency of its own, or a matrix), and latencies drawn for every link
          (docs/topologies.md).
        - containers - a node that reboots itself comes back; nodes reach no devices
          of the host.
        - etcd - etcd_auto_compaction_mode and etcd_auto_compaction_retention; by
          default, etcd keeps 100,000 revisions.
        - etcd - etcd_replace_dead_members has dead members leave the cluster while
          a majority stands, and join it again as learners when they are back; inventories/foundation
          has it.
        - fault_info lists what is active on a node; the undo journal is replayed
          at boot.
        - faults - a kind is one file; its module is written from it (``docs/adding-a-fault.md``).
        - faults - whatever takes a node out of service or destroys its data names
          its nodes, and counts against max_down.
        - foundation, mabeam - the bug ``slow_answers`` can be enabled on purpose.
        - histories - ``playbooks/check.yml`` checks a history of Jepsen, Porcupine
          or a run without a cluster, and exports histories as EDN (docs/histories.md).
        - installation - ``ansible-core`` is enough, but for virtual machines (``bin/setup
          vm``).
        - inventories - foundation has six nodes, foundation-5 five.
        - junit.xml keeps the schemas of Ant and Jenkins, and has a case for each
          condition of the steady state.
        - lab - a provider refuses to change or remove the lab of another.
        - linearizable-register - keys with unique values are decided without a search,
          also in long runs and at high rates.
        - live, watch - a run is shown live on a terminal, and Ctrl-C heals, collects
          and judges what there is.
        - load, judge - the workload auctions, and its checkers money-conserved and
          auction-winner.
        - load, judge - the workload consensus, and its checker agreement-consensus.
        - load, judge - the workload registry, and its checker linearizable-registry.
        - molecule - the default scenario looks at both sides of a cut while it holds;
          upgrade brings nodes of another release up to this one (``docs/molecule.md``).
        - network - lays topologies out on the nodes, finds another way when a link
          or a node fails, and measures what it laid out.
        - partition - in a topology it cuts the links to the other side for whoever
          sends over them.
        - pipeline - ``playbooks/pipeline.yml`` runs the stages of a CI pipeline,
          with time limits, a cluster for each stage, one report, and workflows for
          GitHub and GitLab (docs/pipeline.md).
        - plan.json has a line for each key and each fault, and large scenarios compile
          sooner.
        - register - nearly every lost write is noticed now, as each value is read
          or compared before it is overwritten.
        - report - a failure starts with the first impossible answer, the faults and
          the nodes' log lines of that time.
        - report - a run that passed says which violations it would have caught; the
          criterion ``detection_power`` requires a share (docs/criteria.md).
        - report - draws the topology with the latency of every link.
        - report - error rate, lanes by kind of fault, availability and metrics of
          each node, recovery of each fault, the ledger with a filter, the scenario;
          the verdict in one sentence; for phones and paper (docs/report.md).
        - report - runs/index.html over all runs, which compares any two; summary.md,
          also for GITHUB_STEP_SUMMARY.
        - reports - percentiles up to p99.99, and figures for each type of operation.
        - run.yml --check shows the plan as a timeline with a chart.
        - scenario=all, or several names with commas, runs them one after the other,
          with one table over all.
        - scenarios - ``time_scale`` shortens or stretches a run; ``-e seed`` and
          ``-e time_scale`` set both for one run.
        - scenarios - a run fails when the journal of its system has a line that matches
          ``log_errors`` of ``system.yml``, such as a panic (criterion ``log_errors``).
        - scenarios - each entry of ``clients`` may have its own ``mix``.
        - scenarios - etcd_majority_partition runs on any number of nodes.
        - scenarios - foundation_progressive_crashes; foundation_registry_partition
          is for any number of nodes.
        - scenarios - four load patterns of mabeam are shipped, such as ``high_frequency_trading``
          (docs/scenario-library.md).
        - scenarios - load tests - ``users``, ``stages``, ``think_time``, several
          workloads at once (``types``), and ``generators`` on observers or nodes.
        - scenarios - the default number of keys grows with the rate (docs/scenarios.md).
        - scenarios - without ``conditions``, ``success_criteria`` has defaults.
        - schemas/scenario.schema.json, with which editors complete scenarios.
        - service - a role that makes a systemd unit of a service of the testbed's
          own, with what such services share.
        - suite - a run that crashes or hangs is healed, and the next one begins.
        - suite - all leaves out scenarios for a system that the cluster does not
          run.
        - systems - options of type words, which plant bugs; the scenario's own system
          is the one that is sampled.
        - watch - a run ends by its own abort conditions.
        - workloads - ``agents`` coordinates groups of agents of mabeam; ``auctions``
          reads reports, and creates as many auctions as the mix wants.
        - workloads - ``bank`` moves money between accounts, and finds money that
          was created, destroyed or lost.
        - workloads - ``list_append`` finds isolation anomalies, and the strongest
          isolation level that a history allows.
        - workloads - ``ycsb`` runs YCSB's core workloads A to F, and checks the records
          that it reads.
        - workloads - add ``set``, ``queue``, ``counter``, ``unique_ids`` and ``lock``,
          for every system whose client supports them. etcd does.
        - workloads - each is one file, with what is asked, how it is judged and its
          criteria; a system may bring its own (``docs/workloads.md``).
      release_summary: Virtual machines and bare metal, ten fault types, load tests,
        more checkers, a CI pipeline, and systems in your own project.
    fragments:
      - baremetal.yml
      - checker.yml
      - conditions.yml
      - contracts.yml
      - coordination.yml
      - economics.yml
      - etcd-membership.yml
      - fault_modules.yml
      - faults.yml
      - fixes.yml
      - foundation.yml
      - histories.yml
      - live.yml
      - load.yml
      - locust.yml
      - monitoring.yml
      - options.yml
      - own-project.yml
      - pipeline.yml
      - power.yml
      - report.yml
      - safety.yml
      - scale.yml
      - scenario-library.yml
      - scenario_language.yml
      - summary.yml
      - topologies.yml
      - transactions.yml
      - vm.yml
      - workloads.yml
      - ycsb.yml
    modules:
      - description: Check running services against their contracts, from a node
        name: ask_contracts
        namespace: ''
      - description: Read the values of the steady state on a host
        name: ask_state
        namespace: ''
      - description: Enrol an existing host, and restore it on release
        name: baremetal_host
        namespace: ''
      - description: Check a history that Jepsen or another tool recorded
        name: check_history
        namespace: ''
      - description: Step the wall clock, make it run fast or slow, or jump back and
          forth
        name: clock
        namespace: ''
      - description: Check the services of a node against their contracts
        name: contracts
        namespace: ''
      - description: Make a node's own disk slow, or make it fail
        name: disk
        namespace: ''
      - description: Fill a node's disk, or use up its inodes
        name: disk_fill
        namespace: ''
      - description: Start or revert one fault on a node
        name: fault
        namespace: ''
      - description: List the active faults of a node
        name: fault_info
        namespace: ''
      - description: Verify the ssh keys of hosts before the first connection
        name: host_keys
        namespace: ''
      - description: Make sure that libvirt is running on this machine
        name: hypervisor
        namespace: ''
      - description: Install Locust on a host that generates load
        name: install_locust
        namespace: ''
      - description: Install Python packages of this collection on a node, as one
          file
        name: install_packages
        namespace: ''
      - description: The controller's ssh keys for a lab on another machine
        name: lab_keys
        namespace: ''
      - description: Delay, drop, duplicate, corrupt, reorder or slow down packets
          between nodes
        name: link
        namespace: ''
      - description: Find the network device of an address, and its MAC address
        name: link_address
        namespace: ''
      - description: Protect a host from runs and faults
        name: lock
        namespace: ''
      - description: Make the names of other hosts resolve to nothing, or to the wrong
          node
        name: name_service
        namespace: ''
      - description: Write a small working system into your project
        name: new_system
        namespace: ''
      - description: Cut nodes off from each other
        name: partition
        namespace: ''
      - description: Run the stages of a CI pipeline
        name: pipeline
        namespace: ''
      - description: Cut the power of a node, or reboot it
        name: power
        namespace: ''
      - description: End the power and disk faults of a testbed
        name: power_program
        namespace: ''
      - description: Use up a resource of a node, or of one of its services
        name: pressure
        namespace: ''
      - description: Kill, terminate, pause, restart or repeatedly crash processes
          of a node
        name: process
        namespace: ''
      - description: Install and start the testbed's own services on a host
        name: services
        namespace: ''
      - description: Judge whether the steady state is back after a run
        name: steady_state
        namespace: ''
      - description: Make a path read-only, truncate a file, or flip bits of a file
        name: storage
        namespace: ''
      - description: Run several scenarios one after the other
        name: suite
        namespace: ''
      - description: Set up a node's part of the topology
        name: topology
        namespace: ''
      - description: Try a system's client against one server
        name: try_client
        namespace: ''
      - description: Build the disks that virtual machines boot from
        name: vm_image
        namespace: ''
      - description: Manage the files, bridge and keys of a lab of virtual machines
        name: vm_lab
        namespace: ''
    plugins:
      callback:
        - description: Ends a run cleanly on Ctrl-C, and shows a live view
          name: live
          namespace: null
        - description: Prints one line for each play, and errors
          name: quiet
          namespace: null
      filter:
        - description: What enrolling would install, as readable text
          name: enrolment_plan
          namespace: null
        - description: The error of a failed task, in one line
          name: failures
          namespace: null
        - description: The hosts that take a step of a run
          name: hosts_to
          namespace: null
    release_date: '2026-12-25'
