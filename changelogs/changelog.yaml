---
ancestor: null
releases:
  0.1.0:
    changes:
      known_issues:
        - Only a full mesh without latency is supported.
      major_changes:
        - Container labs with resource limits, described in one inventory file.
        - Open-loop load, a linearizability check for registers, and HTML and JUnit
          reports.
        - Partitions that the kernel starts and ends, with evidence.
      release_summary: One command creates a five-node etcd cluster, partitions it
        under load, and checks the history.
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
      bugfixes:
        - An error in the report no longer loses the verdict.
        - An overloaded generator makes failed performance criteria ``unknown``.
        - An unsent compare-and-set no longer makes the history unreadable.
        - Labs can be destroyed on machines that run systemd.
        - No criterion passes on incomplete records.
        - No fault can cut off the controller.
        - Two runs that start together can no longer share nodes.
        - Undecided keys no longer count as inconsistent.
      major_changes:
        - A CI pipeline runs stages with time limits, with workflows for GitHub and
          GitLab.
        - Load tests support stages, closed loops and your own locustfile.
        - New fault types are ``clock``, ``disk``, ``disk_fill``, ``link``, ``name_service``,
          ``power``, ``pressure``, ``process`` and ``storage``. All faults also run
          ad hoc.
        - New workloads are ``bank``, ``counter``, ``list_append``, ``lock``, ``queue``,
          ``set``, ``unique_ids`` and ``ycsb``.
        - Nodes can be virtual machines, local or remote, or bare-metal hosts.
        - The ``testbed`` command tests systems in your own project, with ready-made
          HTTP, SQL, Redis and AMQP clients.
        - Two new systems, foundation and mabeam, come with workloads, scenarios and
          API contracts.
      minor_changes:
        - Chaos Toolkit experiments and saved plans run as scenarios.
        - Clusters can have ring, star and custom topologies with latency.
        - Ctrl-C reverts all faults and judges the records so far.
        - Faults can repeat, follow each other, and depend on the system's state.
        - Jepsen and Porcupine histories can be checked without a cluster.
        - Locked hosts refuse all runs and faults.
        - Prometheus monitors every run, and can send metrics to your own server.
        - Reports explain the first impossible answer, or show which violations a
          passing run would have caught.
        - Scenarios can set a steady state, abort conditions, system options and PromQL
          criteria.
        - The inventory's ``image`` sets the Debian release, package sources and your
          own builds.
        - etcd can replace dead members automatically.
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
