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
        - No criterion passes on incomplete records.
        - No fault can cut off the controller.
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
        - Faults can repeat, follow each other, and depend on the system's state.
        - Jepsen and Porcupine histories can be checked without a cluster.
        - Prometheus monitors every run, and can send metrics to your own server.
        - Scenarios can set a steady state, abort conditions, system options and PromQL
          criteria.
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
  0.3.0:
    changes:
      breaking_changes:
        - A ``mix`` sends only the operations that it names, and the run prints those
          that it leaves out. Give each operation that you want a share.
        - A fault that takes nodes out of service needs ``nodes``, and counts against
          ``max_down``. To hit every node, write ``nodes`` as ``all`` and ``max_down``
          as their number.
        - A run fails if its system logs a line that matches ``log_errors`` of its
          ``system.yml``, such as a panic of etcd. To allow such lines, set ``log_errors``
          in ``success_criteria`` to their number.
        - The modules that are steps of a run (admit, ask_state, collect, confirm,
          power_program, preflight, stage, steady_state, watch) read the run's ``folder``
          instead of their other arguments. Call them as playbooks/carry_out.yml does,
          or import the playbook ``run``.
      bugfixes:
        - A new release no longer recreates nodes. If your own change does, a warning
          says which nodes lose their data and why.
        - A write that gets HTTP status 202 no longer counts as done. If your server
          has finished it by then, add ``successes`` with 202.
        - Runs of more than three hours, or more than a day, keep their metrics.
        - Runs on emulated virtual machines are no longer refused for their clocks.
          The machines follow the hypervisor's clock, also after a power cut or a
          clock fault, and a clock is read by round trips to one process. Run ``testbed
          up`` once on an existing lab.
        - The Grafana dashboard shows rates at any ``scrape_interval``. Import it
          again, and run ``testbed up`` once on an existing lab.
        - The SQL client logs in to MySQL 8 after a restart of the server. For that,
          make new nodes with ``testbed down`` and ``testbed up``.
        - The playbook ``report`` no longer destroys the result of a run of format
          1, and plans of that format run again. A run that cannot be read is refused
          and left untouched.
      deprecated_features:
        - In ``system.yml``, write ``client_packages`` instead of ``observer_packages``.
        - In a contract, remove ``requirement``.
        - In a scenario, write ``workload.users`` instead of ``workload.max_in_flight``.
        - The imports ``client_http`` of the role etcd, ``agent.fault``, ``agent.values``,
          ``exit_status``, ``criteria`` and ``fault_action`` have moved. The warning
          names the new place.
        - Use ``make nodes slow labs`` instead of ``make integration``, and ``make
          machines`` instead of ``make vm``, ``vm-short`` and ``apart``.
      major_changes:
        - A server that does not come back after a run is a failure, with its last
          log lines. ``recovery_step`` in ``system.yml`` names a command that an operator
          would have to run first.
        - A timing or availability criterion that is missed on a starved machine is
          ``unknown``. ``excuse_starvation`` in a scenario switches this off.
        - What was written against a release keeps working, and what it stored keeps
          opening.
      minor_changes:
        - A scenario can name a weaker promise with ``workload.promise``, such as
          an isolation level, ``at least once``, ``eventual`` or ``linearizable writes``.
          ``testbed check`` takes it as ``--promise``.
        - Every stored record states its format, and a run states the testbed's version.
          ``testbed --version`` prints it.
        - The ``options`` of a scenario's clients can set any key of a ready-made
          client. The terminal and the report show the settings, without secrets.
        - The folder of several runs is now named ``<time>-suite`` instead of ``<time>-all``.
      release_summary: Upgrades keep your runs, labs and files, and the testbed starts
        on more machines. To upgrade a lab, run ``testbed up``; docs/reference/upgrading.md
        has the details. Several commits called themselves 0.2.0, so the breaking
        changes are those since the first one, 6b88768.
    fragments:
      - ad-hoc.yml
      - blame.yml
      - clocks.yml
      - command.yml
      - controllers-and-metrics.yml
      - figures.yml
      - journal.yml
      - libvirt.yml
      - machines.yml
      - pipeline.yml
      - power.yml
      - promises.yml
      - runs.yml
      - settings.yml
      - upgrades.yml
    plugins:
      filter:
        - description: Prometheus's settings for the path of a system's metrics (internal)
          name: scrape_target
          namespace: null
    release_date: '2026-12-26'
  0.4.0:
    changes:
      bugfixes:
        - A history in which no answer could have shown a violation is ``unknown``.
        - A history whose times contradict the order of its lines is refused, unless
          ``--order-by`` is given. Invocations may go back by any time.
        - Chaos Toolkit actions that became a fault with another effect are now errors.
          These are a clean shutdown (``poweroff`` without ``-f -n``, ``stop_instance``
          and ``stop_instances`` without ``force``), ``reboot`` with options, ``-j
          REJECT``, netem on ``lo``, a second netem on a device, and commands with
          shell syntax.
      major_changes:
        - A run keeps one session with each host, and starts as soon as all are ready.
          Run ``testbed up`` once on an existing lab.
      minor_changes:
        - Its new options are ``--initial``, ``--total``, ``--accounts``, ``--negative-balances``,
          ``--rename`` and ``--order-by``. It prints what it skipped and assumed.
        - New commands are ``testbed reset``, ``report``, ``lock`` and ``unlock``.
          Messages name these commands instead of playbooks.
        - Scenarios, ``cluster.yml`` and ``system.yml`` accept values as people type
          them, such as ``1m30s``, ``30 sec``, ``500us``, ``20%``, ``512MB``, ``1GiB``,
          ``10Mbit``, ``1e-3``, a start at ``0``, and one value for a list.
        - The controller needs ``backports.zstd`` before Python 3.14.
        - The new workload ``rw_register`` runs transactions on systems that cannot
          append.
        - '``recovery_window`` in a scenario sets how long requests must keep succeeding
          for ``recovery_time``; 5 s by default.'
        - '``testbed run`` deploys changed clients, workloads and roles by itself.
          ``testbed up`` skips the steps for which nothing has changed, unless ``--force``
          is given; ``self_contained`` in ``system.yml`` allows that for a role.'
      release_summary: Runs start at once and deploy what has changed. Faults can
        be short and exact. Files are read as people have them.
    fragments:
      - engine.yml
      - histories.yml
      - short_faults.yml
      - typed_input.yml
    modules:
      - description: Carry out a run and collect its records (internal)
        name: carry_out
        namespace: ''
      - description: Record on a node what is deployed there (internal)
        name: deployment
        namespace: ''
      - description: Find out whether anything has changed since a node was last brought
          up (internal)
        name: last_up
        namespace: ''
    release_date: '2026-12-26'
  0.5.0:
    changes:
      bugfixes:
        - '``testbed check`` no longer passes a history whose lines contradict its
          times, if these are quoted numbers or ISO 8601 dates. ``--order-by time``
          accepts such times.'
        - '``testbed check`` uses a key, or the value of a timed-out write, that only
          the completion has. A history no longer passes if no event has a value,
          or if a completion has another key or fewer steps than its invocation.'
      major_changes:
        - '``testbed search`` tries random fault plans, shrinks those that fail, and
          writes each as a scenario with its measured failure rate. ``testbed regress``
          runs these findings again, and ``testbed merge`` merges the shards of a
          search.'
      minor_changes:
        - A stage of a pipeline can have ``searches`` and ``regress``.
        - The controller needs ``scipy``.
        - The new system ``minikv`` is a small Raft store with six bugs that can be
          switched on. ``make search`` finds one.
      release_summary: The testbed finds, shrinks and certifies failures by itself.
    fragments:
      - bank-histories.yml
      - completions.yml
      - experiment-undo.yml
      - listing.yml
      - log-lines.yml
      - quoted-processes.yml
      - search.yml
      - store-runs.yml
      - text-times.yml
    modules:
      - description: Run the findings of a search again
        name: regress
        namespace: ''
      - description: Find, shrink and certify the fault plans that break a system
        name: search
        namespace: ''
    release_date: '2026-12-27'
  0.6.0:
    changes:
      major_changes:
        - The gallery has Redis with Sentinel, Patroni, PostgreSQL, RabbitMQ, NATS,
          Galera and ZooKeeper, with certified findings (``docs/findings.md``, ``make
          gallery``, ``testbed new NAME --from SYSTEM``).
      minor_changes:
        - A client of the type ``program`` can be written in any language.
        - Ready-made clients take ``tls``, secrets from Ansible variables, and a ``pattern``
          for answers; ``http`` takes a ``login``.
        - 'Scenarios have ``expect``, and clients with ``to: leader``.'
    fragments:
      - gallery.yml
    release_date: '2026-12-27'
  0.7.0:
    changes:
      major_changes:
        - A system can be a container image or a Compose file (``docs/reference/images.md``,
          ``testbed new NAME --compose compose.yaml``).
    fragments:
      - images.yml
    modules:
      - description: Install the container that a node runs (internal)
        name: oci_container
        namespace: ''
      - description: Fetch the images of the cluster's systems (internal)
        name: oci_images
        namespace: ''
    release_date: '2026-12-27'
  0.8.0:
    changes:
      bugfixes:
        - The final read of the workload ``events`` ends if a client had not subscribed
          before. Such a run was ``unknown``, and a search reported ``no-answer``.
      minor_changes:
        - foundation has the options ``detect_after``, ``safe_after`` and ``election_timeout``.
          Its inventories set ``etcd_pre_vote``.
    fragments:
      - services.yml
    release_date: '2026-12-28'
  0.9.0:
    changes:
      bugfixes:
        - A closed output, as with ``| head``, no longer hangs a command. A run or
          a search ends as after Ctrl-C.
        - An inventory's folder may contain ``known_hosts``, ssh keys, certificates
          and the files that ``cluster.yml`` names. None of their lines becomes a
          host. For ``ansible-playbook`` in an existing project, files that sort before
          ``cluster.yml`` need the line ``enable_plugins`` of ``docs/reference/exit-statuses.md``
          in its ``ansible.cfg``.
        - Runs, searches, ``heal`` and ``verify`` work where sudo has ``requiretty``.
      minor_changes:
        - A search of another release resumes with its findings. Its episodes do not
          count towards a pass.
        - At a terminal, ``search``, ``regress`` and ``reset`` ask before they erase
          data on existing hosts, and otherwise warn. The flag ``--yes``, the key
          ``baremetal.allow_erase`` or the variable ``testbed_allow_erase`` allows
          it.
      security_fixes:
        - A ``vm.image`` could show its machine any file of the host. An external
          data file is now refused, and so is a backing file that is not a disk image.
        - A finding has a variable ``testbed_secret_*`` in place of a password or
          token among its client options. Set it before you run the finding.
        - A warning names the files outside the project, the controller's variables
          and the private folders, such as ``.git`` and ``inventories``, that a Compose
          file sends to nodes.
        - An ``oci-archive:`` image could overwrite any file on the controller through
          a link. The testbed now reads every image archive itself, and refuses links
          that lead outside, devices and similar entries.
        - An image may unpack to at most 32 GiB; ``testbed_max_image_size`` raises
          the limit.
        - The command ``testbed merge`` follows no link in a shard, renders all pages
          again, and checks every text and number that it takes from one.
    fragments:
      - checks.yml
      - images-from-outside.yml
      - lab-hardware.yml
      - sessions.yml
      - slow-answers.yml
      - stored-campaigns.yml
    modules:
      - description: Ask before data is erased on existing hosts (internal)
        name: confirm_erasing
        namespace: ''
    release_date: '2026-12-28'
  0.10.0:
    changes:
      breaking_changes:
        - 'A refused ``PUT``, ``DELETE`` or ``GET`` that writes is unknown if a proxy
          may have repeated it. ``testbed new`` writes with ``POST``. Such a write
          counts against availability; use ``POST``, or set ``proxy_repeats: false``.'
        - A run or an episode fails as ``crashed`` if a unit or a container dies by
          a signal or at its own memory limit, unless a process, power, memory or
          disk fault on its node explains that. It is unknown if the host's OOM killer
          ended a process of a node. ``allowed_crashes`` accepts known crashes. Earlier
          runs are not judged for crashes or recovery.
        - After its faults, a run fails unless the system accepts a write and every
          node serves reads and catches up, as nodes of its role did before. A server
          must be healthy within ``recovery_wait`` of the end, however long the final
          read takes. A longer ``recovery_wait`` gives it more time.
        - 'An HTTP write is unknown, not successful, if its answer has status 200
          but reports an error or does not match its ``pattern``. Correct the ``pattern``,
          or set ``errors_at: []``.'
        - The time that a link fault needs to prepare counts as lateness. So does
          the time by which the rules of a partition are loaded late. A run is ``unknown``
          if one of them is more than 1 s late.
        - '``promise: eventual`` waits for every acknowledged element and for late
          duplicates. Writes that are still arriving at ``final_read_timeout`` are
          ``unknown``, not lost.'
        - merge - a shard that is mostly void, has no episode, or has an open hang
          makes the merged campaign ``unknown``.
        - regress - longer and shifted versions of each plan run too, so a bug that
          has only moved fails. A finding of the kind ``no-answer`` never passes after
          a run that hung.
        - search - a pass needs 20 judged episodes and every variant; a shorter search
          is ``unknown`` and states the budget that it needs. ``--min-episodes`` (``min_episodes``
          in the playbook and in a pipeline's ``searches``) changes the minimum.
        - search - an episode that hangs is repeated while the other labs rest. A
          hang that is neither confirmed nor explained by a busy machine makes the
          campaign ``unknown``, and its records are kept.
        - search - an episode whose faults ran in another order than planned is void.
      minor_changes:
        - In ``system.yml``, ``never_exits`` makes every such exit a failure, and
          ``allowed_crashes`` accepts known crashes.
        - The HTTP client has the keys ``errors_at`` and ``proxy_repeats``, and its
          operations have ``refusal_patterns``.
        - The key ``promises`` of ``system.yml`` names the promise that ``testbed
          try`` and ``testbed search SYSTEM`` check.
      release_summary: 'A pass now means that the system survived: no server crashed,
        it recovered, no hang is open, and enough was tried.'
    fragments:
      - crashes.yml
      - no-false-blame.yml
      - recovery.yml
      - strict-campaigns.yml
      - summary.yml
    release_date: '2026-12-28'
  0.11.0:
    changes:
      breaking_changes:
        - '``testbed search SYSTEM`` sends all of its workloads. To leave one out,
          write ``promises: {WORKLOAD: null}``, or search a scenario with a ``rate``.'
        - 'search - a slow system gets fewer episodes from the same budget. ``search:
          {episode: 6s}`` keeps the earlier length.'
      bugfixes:
        - A container's power cut with ``lose_unsynced`` let syncs in flight finish,
          and did not hit all of its nodes at the same time.
      major_changes:
        - search - without ``search.episode``, a search first measures a failover
          and a restart, and draws the lengths of faults and episodes from them.
      minor_changes:
        - 'With ``chain_episodes: true`` in ``system.yml``, the episodes of a search
          follow each other without a reset. Each one reads the keys of the earlier
          ones again, so that the loss of old data shows as ``lost``. A workload of
          your own takes part if it sets ``can_be_chained``.'
        - '``allow_outages`` in ``cluster.yml`` lets a search kill a majority or all
          nodes, or cut their power, and gives new containers a disk for that. ``testbed
          new`` and the gallery write it. ``durable: false`` in ``system.yml`` leaves
          such outages out.'
        - '``workload.value_size`` makes each write store up to 512K of random bytes
          beside its value. Ready-made clients send them as ``$filler``; a program
          or a ``client.py`` lists its ``sized_workloads`` in ``system.yml``.'
      release_summary: A search needs no settings. It measures how fast a system fails
        over, draws faults and outages to match, varies the load, chains its episodes,
        and shrinks a failure before it certifies it.
    fragments:
      - chain.yml
      - natsfix.yml
      - outage.yml
      - search.yml
      - sizes.yml
      - waste.yml
    release_date: '2026-12-29'
  0.12.0:
    changes:
      breaking_changes:
        - 'A default search also sweeps crash points, and a pass needs each of the
          system''s actions. The same budget may end as ``unknown``, and a search
          of etcd may find a known panic. ``search: {crash_points: false}`` leaves
          the sweep out; a search with ``faults`` draws the same faults as before.'
      minor_changes:
        - The fault ``action`` runs one of the ``actions`` in ``system.yml``. etcd
          and NATS declare theirs.
        - The fault ``crash_point`` kills a server at one of its file system calls,
          or stalls or fails that call.
        - The role ``etcd`` has the option ``release``. Its unit has changed, so ``testbed
          up`` restarts each member once.
      release_summary: Crash points for unmodified servers, and the actions of operators.
    fragments:
      - crash_points.yml
    release_date: '2026-12-29'
  0.13.0:
    changes:
      breaking_changes:
        - 'A Compose system with services outside ``clients_use`` is usually searched
          as an application. It sweeps crash points only with ``search: {crash_points:
          true}``.'
        - Two volumes with one ``name`` are one volume, so several services cannot
          write to them.
        - '``COMPOSE_FILE``, ``COMPOSE_PROFILES`` and every name of an override take
          effect. ``testbed up`` erases the data of a system that gets further services
          or overrides from them.'
        - '``post_start`` no longer runs after a fault, and a reset waits for the
          first health check. Containers learn new names at their next reset, and
          only new nodes have ``eth0``.'
      minor_changes:
        - Add the pytest fixture ``lab``, the Python class ``foundation_testbed.Lab``,
          a GitHub Action and ``make shop``.
        - Compose files may use replicas, ``secrets``, ``configs``, ``links``, ``extra_hosts``,
          ``ulimits``, ``shm_size``, ``read_only``, resource limits and Compose's
          container names. A shared folder is copied read-only, and nodes keep their
          addresses when services appear.
        - '``antithesis`` in ``system.yml`` runs an image''s test commands, and judges
          the assertions of Antithesis''s SDKs.'
        - '``system.yml`` takes a ``load``, and named checks under ``always``, ``eventually``
          and ``sometimes``. Such a system needs no client; ``testbed new --load``
          writes one.'
        - '``testbed new --build`` and ``testbed up --build`` build images.'
      release_summary: Test a Compose application as it is, with any command as the
        load and checks of your own.
    fragments:
      - applications.yml
    modules:
      - description: Apply the faults that a Python program asks for (internal)
        name: serve_lab
        namespace: ''
    release_date: '2026-12-29'
  0.14.0:
    changes:
      minor_changes:
        - The page of a failure follows it step by step, with requests, answers, faults,
          roles and the log lines that name its key or value.
        - '``testbed logs --merged`` and the report show faults, roles, operations
          and all logs on one timeline.'
        - '``testbed regress --before --after`` compares two sets of options in alternating
          runs, with Fisher''s exact test.'
      release_summary: A finding explains itself, and ``testbed regress`` compares
        a system before and after a change.
    fragments:
      - explaining.yml
      - lateness.yml
      - manual.yml
      - sample-services.yml
    release_date: '2026-12-29'
  0.15.0:
    changes:
      bugfixes:
        - A ``storage`` fault stays proved if a unit was started on the damaged file
          and has rewritten it. Such episodes of the variant ``damage`` were void.
        - A missed criterion of the load is ``unknown``, not a failure, if a client's
          library could not start a thread on the observer.
      release_summary: Actions for every system of the gallery, a handover of leadership
        on slow links, and two corrected verdicts.
    fragments:
      - leadership.yml
    release_date: '2026-12-30'
  0.16.0:
    changes:
      breaking_changes:
        - A Go program that exits with status 2 after SIGSEGV or a similar signal
          has crashed by that signal.
        - A command load must work at the end, even if it succeeded once after the
          last fault. A longer ``recovery_wait`` gives it more time.
        - A count of 0, ``false`` or an object of empty lists no longer satisfies
          ``sometimes``.
        - A fault excuses errors in a node's log only while it lasts. A threshold
          for ``log_errors`` accepts others.
        - A named check shows the number and the texts of its errors with the verdict.
          An ``always`` command or endpoint that reports an error which no fault explains
          makes the run ``unknown``. Set ``violated_status`` if that error means a
          violation.
        - A pause, a kill, a restart, a stop or a reboot no longer excuses a segfault.
          The same holds for SIGBUS, SIGILL and SIGFPE. ``allowed_crashes`` accepts
          known crashes.
        - A run is ``unknown`` if unanswered operations excuse nine in ten planted
          losses. That includes most runs of a ``queue`` with faults; the verdict
          names a better load.
        - A search of a ``queue`` mostly sends only enqueues, and every search keeps
          the scenario's ``detection_power``. An episode that misses it is void; lower
          the threshold if you accept that.
        - After a run, every system of the cluster must be healthy again, not only
          the scenario's. Each gets its own ``recovery_step``. A longer ``recovery_wait``
          gives it more time.
        - After the faults, every replica must hold the load's own keys, as far as
          the promise demands. A replica that skipped what it had missed now fails
          as ``replica differs``. If you accept that, set a longer ``recovery_wait``
          or a weaker ``promise``.
        - After the faults, the load's keys must take writes again, through every
          node whose present role took writes before. The new failures are ``locked
          keys`` and ``refuses writes``. These writes are in the history, in phase
          ``rewrite``, but not in the load's figures.
        - An SQL check whose query never ran no longer holds. The rows of all its
          statements count, and the clients use UTF-8. Write a query with a ``--``
          comment as a literal block, and return only violations.
        - Assertions are read from ``$ANTITHESIS_OUTPUT_DIR/sdk.jsonl``, from images
          that have ``/usr/lib/libvoidstar.so``, and from the C++ SDK under a service's
          ``user``. The run is ``unknown`` if they would be lost. ``testbed up`` recreates
          the containers that report assertions.
        - 'Damage to a minority no longer excuses the other nodes. With ``failover:
          false``, it does.'
        - Needing the ``recovery_step`` is a failure, except after an outage or a
          fault under ``recovery_step_after``.
        - The crash of a unit with ``ExecStart=-``, such as Debian's ``postgresql@.service``,
          is no longer taken for a clean exit.
        - The first process of a container now dies of its segfault while a crash
          point traces it.
        - '``log_errors`` is ``unknown`` if journald has rotated lines of the run
          away, has dropped some at its rate limit, or has lost them in a reboot because
          it keeps them only in memory. Settings in ``journald.conf`` prevent that.'
        - '``log_errors`` now sees lines with control characters or invalid UTF-8,
          lines from the time when a fault had set the clock back, and the lines of
          a unit that ``units`` names by an alias. It no longer matches the checksum
          line of a log. Narrow the pattern if it matches too much.'
        - '``regress`` is ``unknown`` if the check or the log pattern of a finding
          is gone. Delete such a finding.'
      bugfixes:
        - From a subfolder of a project, the ``testbed`` command and the fixture ``lab``
          use the project's cluster instead of the demo's, and name it.
      major_changes:
        - A search asks a hung system again, while the other labs are idle and before
          any reset. It no longer repeats the plan.
        - The judge is a list of rules. ``results.json`` has their ``judgements``,
          each with its excuse. An error in one rule makes only that rule ``unknown``.
      minor_changes:
        - '``system.yml`` has the keys ``recovery_step_after`` and ``failover``.'
        - 'system.yml - ``load``, named checks, ``reset``, ``actions`` and ``recovery_step``
          take the same forms of a command: text, a list of arguments, or ``{shell:
          TEXT}``, each with ``in``. Plain text keeps its meaning.'
      release_summary: One judge, made of rules, that excuses only what a fault explains.
    fragments:
      - checks.yml
      - commands.yml
      - judge.yml
      - logs.yml
      - recovery.yml
    release_date: '2026-12-30'
  0.17.0:
    changes:
      breaking_changes:
        - A search of an application is ``unknown`` until it has tried the needed
          cells of its grid. Give it a larger budget, or set ``search.faults``.
        - '``system_availability`` is ``unknown`` if users who wait for their answers
          sent so little during an outage that it would fail by time. Send a URL or
          a rate as the load, or lower the threshold.'
      bugfixes:
        - Partitions and link faults cover a peer with all its addresses. Second addresses,
          floating addresses, IPv6 and some multicast used to pass. What a node cannot
          cover is listed under ``stays_open`` in its evidence, and in a note.
      major_changes:
        - A cluster can be a sealed twin of the site that an Ansible repository deploys
          (``twin`` in ``cluster.yml``), with its host names, groups, variables, addresses
          and interface names, in containers or virtual machines. The user's own ``ansible-playbook``
          deploys it, and nothing in it reaches the original hosts. A twin needs ``nftables``
          on the controller.
        - A search of a twin, of a system with tiers or of a Compose application begins
          with a grid. It tries each fault on each unit, host and connection, and
          shows what each costs. A pass needs its crashes, pauses, cuts, reboots and
          rounds, instead of every variant.
      minor_changes:
        - Runs record who holds each floating address. With ``longest_outage``, two
          holders fail a run. A twin's scenarios can name the ``holder``.
        - The new fault type ``interface`` takes a host's network interfaces down,
          so that the host itself sees its link fail. It works in twins, and on hosts
          that the controller reaches through another interface.
        - '``longest_outage`` is a criterion, and a promise in ``system.yml`` that
          searches judge under single faults.'
        - cluster.yml - nodes have ``groups``. Groups, tiers and Compose services
          can be named wherever nodes can, also as peers and as the sides of a partition.
        - system.yml - ``load`` may be a URL, which is requested at a fixed rate.
        - 'system.yml - ``units`` may be a mapping of tiers, such as ``{lb: [haproxy,
          keepalived], web: [nginx]}``. Each node then has only its own units, and
          a search treats the tiers like the services of an application.'
        - testbed new - with ``--inventory`` or ``--playbook``, it proposes a twin
          of the site that an Ansible repository deploys, and says what will not work
          in it.
    fragments:
      - causes.yml
      - host_names.yml
      - interface.yml
      - new_twin.yml
      - outages.yml
      - tiers.yml
      - twin.yml
      - twin_deployed_state.yml
      - twin_servers.yml
      - whole_hosts.yml
    modules:
      - description: Read the inventory of a twin's site, and unlock its vault (internal)
        name: twin_inputs
        namespace: ''
      - description: Run the user's playbooks on a twin (internal)
        name: twin_playbooks
        namespace: ''
      - description: Keep the deployed state of a twin, or return to it (internal)
        name: twin_state
        namespace: ''
      - description: Propose the tiers of a twin (internal)
        name: twin_tiers
        namespace: ''
    release_date: '2026-12-31'
  0.18.0:
    changes:
      breaking_changes:
        - A search with a grid no longer passes before it has tried the faults under
          ``outage.also``. Give it a larger budget.
        - A unit that fails again and again in ``ExecStartPre`` no longer counts as
          running.
      minor_changes:
        - A playbook can be an action. ``testbed run upgrade.yml`` runs it with load
          until it ends, and names the tasks after which requests failed.
        - The Molecule driver ``molecule-testbed`` makes a sealed lab of a scenario's
          ``platforms``, and runs faults under load as its ``side_effect`` (docs/guides/molecule.md).
        - The grid of a twin runs the site's playbooks again, unchanged, after a failover
          and after a reboot, and lists the tasks that change. A failed task is a
          finding, and so is a restart of a whole tier that drops requests. Set ``redeploy``
          to ``false`` in ``system.yml`` to leave that out.
        - The key ``verify`` of ``system.yml`` names testinfra tests and playbooks,
          which judge health before the faults and recovery after them (docs/guides/your-tests.md).
        - The power switch ``ssh`` reboots an existing host with only its login.
        - '``testbed new --attach`` runs scenarios and the grid on hosts whose services
          already run. The testbed never deploys, resets or erases there (docs/guides/attach.md).'
      release_summary: Attach to running hosts, run playbooks under load, judge by
        your own tests, and test failovers with Molecule.
    fragments:
      - attach.yml
      - holder-of-a-single-run.yml
      - molecule-and-tests.yml
      - playbooks-under-load.yml
      - summary.yml
    modules:
      - description: Ask before running hosts are attached (internal)
        name: confirm_attaching
        namespace: ''
    release_date: '2026-12-31'
  0.19.0:
    changes:
      breaking_changes:
        - Through NFQUEUE, TCP messages took much longer than the requested delay,
          in link faults and in topologies. A threshold that was set for the old figures
          may now be too generous.
        - '``network_latency`` keeps packets in order. For the earlier effect, write
          a ``link`` with ``delay`` and ``jitter``. Stored plans keep their meaning.'
      minor_changes:
        - '``link`` has ``in_order``, with which jitter reorders no packet. The short
          form ``network_latency`` sets it.'
        - '``metrics: false`` in ``cluster.yml`` leaves out the exporters and Prometheus.'
        - '``testbed status`` shows the nodes, their health, the active faults and
          the start time, also with ``--json``.'
      release_summary: Slow links are as slow as they say, options apply faster, and
        ``testbed status`` shows a cluster.
    fragments:
      - founding.yml
    release_date: '2026-12-31'
  0.20.0:
    changes:
      breaking_changes:
        - An episode with a power or disk fault synced whatever the server had left
          unsynced at its start. After a reset, it now syncs before the start. So
          a cut can lose a file of your own start script; let the script ``sync``
          it.
        - '``testbed search etcd`` and ``testbed search nats`` also send streams,
          and can find two known bugs in etcd''s watches. A scenario keeps its workload.
          A passing search of etcd needs the action ``compact_all`` too.'
        - search - a failure that a starved machine has excused is repeated and listed.
          It could be dropped. The search is ``unknown`` until a repeat has been judged.
      bugfixes:
        - Lost writes that had only been read were counted as acknowledged. The verdict
          now gives both counts.
      minor_changes:
        - The new workload ``stream`` tests watches and subscriptions, with deletes
          and sessions that resume. etcd and NATS support it.
        - '``crash_point`` takes ``point: any``. It acts at whichever untried point
          comes first, restarts the server, and goes on.'
        - search - ``--fail-fast`` (``fail_fast``) stops at the first confirmed finding.
        - system.yml - ``accepted_failures`` names known failures that do not fail
          a search.
      release_summary: A search arms all crash points at once, checks streams, and
        can accept known failures.
    fragments:
      - crash-point-series.yml
      - search-breadth.yml
      - stream.yml
      - summary.yml
      - trading.yml
    release_date: '2026-12-31'
  0.21.0:
    changes:
      breaking_changes:
        - 'A search of an application also breaks its calls, so it can find more,
          and may need a larger budget for a pass. ``search: {calls: false}`` leaves
          them out.'
        - An SQL check asks the database that the image has named after ``POSTGRES_USER``,
          even if the check has another ``user``. Its own ``database`` always wins.
        - An entry of ``accepted_failures`` no longer hides another failure of a server
          in the same episode.
      minor_changes:
        - Compose - services on container nodes can share a volume or an empty folder.
          For other providers, the error prints an override.
        - The fault ``call`` loses, delays or resets one call between two unmodified
          services, or kills its caller.
        - '``/etc/apt/foundation-testbed.list`` names the mirror of Debian for the
          nodes'' images.'
        - '``acknowledged`` in ``system.yml`` checks that the id of each successful
          load command is stored exactly once.'
        - '``pip install ./python`` installs only the pytest fixture, without dependencies.'
      release_summary: A search breaks each call between the services of an application.
        Compose services can share volumes, and one line checks that everything acknowledged
        is there exactly once.
    fragments:
      - acknowledged.yml
      - calls.yml
      - files.yml
      - readable-pages.yml
    release_date: '2026-12-31'
  0.22.0:
    changes:
      bugfixes:
        - search - a system that loses the files of its first start in a power cut
          no longer hides its loss of acknowledged writes, and a power cut within
          a chain is repeated as it ran.
      minor_changes:
        - Editors get schemas for ``cluster.yml`` and ``system.yml``. ``testbed new``
          copies the schemas into ``.testbed-schemas/``, and links them.
        - Most pages of ``docs/`` have moved into ``start/``, ``guides/``, ``concepts/``
          and ``reference/``.
        - '``testbed doctor`` lists what this machine and the project''s hosts are
          missing, with the commands that fix it.'
        - power - ``sync_first`` saves what the servers left unsynced at their start,
          so that a cut loses only the writes of its run.
      release_summary: A manual with guides, a generated reference and a site; ``testbed
        doctor``; and a shorter ``make test``.
    fragments:
      - doctor.yml
      - first-start.yml
      - key-reference.yml
      - manual.yml
      - quick-tests.yml
      - summary.yml
    modules:
      - description: List what a machine is missing, for C(testbed doctor) (internal)
        name: examine
        namespace: ''
    release_date: '2026-12-31'
  0.22.1:
    changes:
      bugfixes:
        - A ``kill`` spares the ``ExecStopPost`` command that systemd starts in response.
          It was sometimes killed too, which could change the verdict.
        - The cost of a fault includes the requests that failed while it was being
          applied.
      release_summary: Corrections to kills, to the cost of a fault, and to the Molecule
        driver.
    fragments:
      - first-verdicts.yml
    release_date: '2027-01-01'
  0.23.0:
    changes:
      deprecated_features:
        - '``plugin_utils.run.fault_action`` is now ``plugin_utils.ansible_adapter.fault_action``.
          The old path works with a warning.'
      release_summary: A shorter README that leads with the twin, and folders with
        one subject each. No new features.
    fragments:
      - layout.yml
    release_date: '2027-01-01'
  0.24.0:
    changes:
      major_changes:
        - The copies of a twin boot from its deployed disks instead of running the
          playbooks, and there are as many as the machine carries.
        - '``testbed grid`` tries every cell of a twin, of attached hosts or of a
          Compose application, and stops. It holds a fault until the site serves again,
          repeats a cell near its limit at other moments, and takes ``--only`` and
          ``--resume``.'
      minor_changes:
        - With containers, a failure is ``unknown`` only if the lab waited long enough
          for a CPU or the disk during that failure. Other work on the machine no
          longer excuses it by itself. ``results.json`` has the share of waiting as
          ``machine.waited``. Earlier runs keep their verdicts.
        - '``attach.long_faults`` lets the grid hold a fault on attached hosts for
          up to two minutes.'
        - '``testbed down --keep`` keeps a twin''s deployed state, and ``testbed up
          --kept`` starts from it.'
      release_summary: '``testbed grid`` tries every fault of a site and stops, in
        copies that boot from the deployed disks.'
    fragments:
      - autobase.yml
      - cpu.yml
      - grid.yml
      - starve.yml
      - summary.yml
    modules:
      - description: Measure what each single failure of a site or an application
          costs
        name: grid
        namespace: ''
      - description: Keep the deployed state of a twin beyond its lab, or start from
          it (internal)
        name: twin_kept
        namespace: ''
    release_date: '2027-01-01'
  0.25.0:
    changes:
      bugfixes:
        - The heal starts the dependents that a stop has taken down. A listed one
          still fails the run, except after a ``kill`` with ``hold``.
      major_changes:
        - A run of a site or an application fails as ``not whole`` if a port no longer
          listens, or a peer has not rejoined. ``accepted_differences`` in ``system.yml``
          accepts that.
        - The grid has rows for the active and the standby hosts of a unit, and for
          a child that listens on a port of its own. If a leader may be hidden, it
          crashes and pauses each host. Each cell names its host.
        - '``testbed status --map`` shows who listens and who calls whom, idle and
          under load. The grid''s page draws the way of a request.'
      minor_changes:
        - Scenarios can aim at ``active-TIER-UNIT`` and ``standby-TIER-UNIT``, and
          at one ``program`` of a unit.
        - The column ``cut from peers`` cuts a host off from its peers but not from
          its clients, until another one has taken over.
        - The grid marks the units that no request reaches. It is ``unknown`` if the
          load reaches no tier behind the first, unless ``accepted_reach`` gives a
          reason.
        - The ledger no longer has ``connection`` events; ``map.json`` has the flows.
        - '``managed`` in ``system.yml`` lists the units that a cluster manager moves.
          No heal starts them. The first ``testbed up`` of a twin and ``testbed new
          --attach`` propose it.'
      release_summary: The testbed maps the running site, hits its active hosts, and
        demands that it becomes whole again.
    fragments:
      - map.yml
    modules:
      - description: Record who listens and who calls whom (internal)
        name: site_map
        namespace: ''
    release_date: '2027-01-01'
  0.26.0:
    changes:
      bugfixes:
        - The password of an ``sql`` check no longer appears in the arguments of a
          process on a host without a container.
      major_changes:
        - The first ``testbed up`` of a twin proposes its load from the running site.
          ``testbed new`` no longer guesses one.
        - '``load`` takes the URL of PostgreSQL, MySQL, MariaDB, Redis, Sentinel or
          AMQP. A lost write fails the run, unless ``longest_loss`` allows it.'
      minor_changes:
        - A URL can keep its connections (``connections``), demand a text (``contains``)
          and send ``$TESTBED_ID`` (``with_id``).
        - '``loads`` has several named URLs, each with its own outages.'
        - '``password`` of a load or a check can name a variable of your inventory
          or vault.'
      release_summary: A database or a broker can be the load, and each cell of the
        grid then shows the acknowledged writes that were lost.
    fragments:
      - data.yml
    release_date: '2027-01-01'
  0.27.0:
    changes:
      bugfixes:
        - A deployment waits until a container without a health check has stayed up
          for 10 s, so ``testbed up`` notices a worker that crashes while it loads.
        - The last log lines that a verdict quotes now hide secrets, and all quoted
          lines also hide the values in a twin's vaults.
      minor_changes:
        - grid - cells show what has changed since the last grid, or since the one
          that ``--since`` names. ``--fail-if-worse`` fails only on worse cells.
        - grid - each finding says why it broke, from recorded facts, and names the
          task and the template in a twin's repository.
        - grid - for five causes in systemd, a remedy is tried in a copy of the twin,
          and offered as Ansible tasks in ``fixes/`` if its cell holds twice.
      release_summary: The grid says why each cell broke and which task set that,
        tries fixes in a copy, and shows what has changed since the last grid.
    fragments:
      - diagnosis.yml
      - small-faults.yml
    release_date: '2027-01-01'
  0.28.0:
    changes:
      bugfixes:
        - A link in a node's files can no longer lead a write of the testbed to the
          controller's files.
        - A twin's hosts no longer inherit ``ip_forward`` and other settings of IPv4,
          so a gateway that does not persist them fails after a reboot.
        - A twin's playbooks got hosts and mappings in another order than at home,
          and so could choose another primary. Deploy a running twin from scratch.
        - Containers no longer swap on a controller with swap, where a service that
          outgrew its node was slowed down instead of killed.
        - On cgroup v1, a restart after an OOM kill no longer passes ``restarts``
          if the unit's policy covers only signals, as ``on-abort`` does.
      major_changes:
        - '``image.from`` makes the hosts of a twin from an OCI image or a root archive;
          ``group_image`` does so for a group. Ubuntu and Rocky Linux are untested.'
      minor_changes:
        - A Molecule platform's ``image`` is the host's image. Its other keys for
          Docker get a warning instead of an error.
        - What a command writes as root into a user's project belongs to that user.
      release_summary: A twin no longer depends on the controller, can come from your
        own image, and gives your playbooks the same inventory as at home.
    fragments:
      - new-reads.yml
      - own-machine.yml
      - same-site.yml
    modules:
      - description: Make the root file systems of a twin's hosts from the user's
          images (internal)
        name: twin_images
        namespace: ''
    release_date: '2027-01-02'
  0.28.1:
    changes:
      bugfixes:
        - A short ``hold`` of several units no longer leaves one down, and fails the
          run, because systemd had not begun to stop it.
        - The grid repeats a reboot for longer if the host was slow to shut down,
          as a container is that ignores SIGTERM. Such a cell stayed undecided.
      release_summary: The grid of a correct site ends sooner, and fewer of its cells
        stay undecided on a busy machine.
    fragments:
      - 0.28.1.yml
    release_date: '2027-01-02'
  0.28.2:
    changes:
      bugfixes:
        - A ``kill`` stops all of its processes before it kills any. On a busy machine,
          a child could notice its parent's death and shut down cleanly, so that a
          crashed keepalived gave up its address.
      release_summary: A crash gives no process the time to shut down cleanly, and
        findings explain the outage that was measured.
    fragments:
      - 0.28.2.yml
    release_date: '2027-01-02'
  0.28.3:
    changes:
      bugfixes:
        - A ``pressure`` on ``descriptors`` stays proved if the service exits. The
          verdict was ``unknown`` exactly when the fault had crashed the service.
      release_summary: High Frequency Trading passes on two cores.
    fragments:
      - 0.28.3.yml
    release_date: '2027-01-02'
  0.28.4:
    changes:
      bugfixes:
        - After a finding, a search now still tries each remaining variant. Before,
          it left them to chance, so one bug could hide another.
        - If requests time out on a starved machine even before the first fault, a
          missed timing criterion is ``unknown`` instead of ``fail``.
      release_summary: A finding no longer keeps a search from the faults that it
        has not tried.
    fragments:
      - 0.28.4.yml
    release_date: '2027-01-03'
  0.29.0:
    changes:
      bugfixes:
        - Beside a database as a load, ``longest_loss`` was accepted but had no effect
          on ``acknowledged`` and ``set``. A stored run of ``set`` with that key can
          now pass when it is judged again.
      deprecated_features:
        - In ``testbed grid --only``, ``broken`` is now ``failed``, ``round`` is ``rolling
          partition``, and ``bad boot`` is ``boot without network``. The old names
          still work, with a warning.
      minor_changes:
        - Cells have *passed*, have *failed* or are *inconclusive*, and a void run
          is *inconclusive*. The files keep their fields and values.
        - Each cell in ``campaign.json`` has an ``id`` with its tier, unit, program,
          role and fault. Grids are compared by that record, also with baselines of
          earlier releases.
        - '``longest_loss`` also applies to the check ``acknowledged`` and to the
          workload ``set``. Duplicates, stale reads and all other anomalies still
          fail.'
        - '``make grid`` deploys the example site with its four mistakes, prints its
          grid, and removes the twin.'
      release_summary: The grid speaks an operator's words, and ``make grid`` shows
        it on the example site.
    fragments:
      - grid-words.yml
      - longest-loss.yml
    release_date: '2027-01-03'
  0.30.0:
    changes:
      breaking_changes:
        - If the successful answers of an HTTP load without ``contains`` clearly change
          under a fault, a grid's cell is now inconclusive, and a run that judges
          ``longest_outage`` is ``unknown``. An error page with status 200 used to
          pass as "0 s". Add ``contains`` to the load. Other runs still pass with
          a note.
      bugfixes:
        - A finding names a cause only if that lasted as long as the outage. Otherwise
          it quotes the log of the last unit on the request path that has failed.
          A balancer that was back after seconds was blamed on its floating address.
        - A list of HTTP URLs was requested as one URL with a long path. It is now
          refused.
        - A load with a MySQL or MariaDB administrator no longer writes to a read-only
          replica, which hid the outage and showed lost writes.
        - A suffix such as ``+ssl`` or ``+cluster`` after a URL's scheme was taken
          for a driver's name and ignored. It is now refused. ``+ssl`` and ``+tls``
          only get a warning if the load uses TLS anyway.
        - An address that the load did not know, such as ``mongodb://``, a .NET string
          or a whole setting like ``DATABASE_URL=...``, ran as a shell command, and
          the plan stored its password. It is now refused with the forms to use, also
          as a check.
        - Errors could show a part of a password with ``@`` and ``?``, of a URL under
          a wrong key, or of a line that is not valid YAML.
        - The first ``testbed up`` lists a service that only its socket starts, such
          as gunicorn, if the playbooks wrote its unit. It names other such services
          in its warning. In an existing twin, the warning names the service; add
          it to its tier.
        - The grid no longer offers a restart policy for ``postgresql@``, ``corosync``,
          ``pacemaker``, or any unit whose package turns restarts off on purpose.
          The finding says why. If you have adopted such a fix, remove its drop-in.
        - The tasks of a fix fail on a host where the unit has another name. They
          used to succeed without any effect.
        - Writes that Redis has evicted, or that a policy of RabbitMQ has expired,
          make a run ``unknown`` instead of counting as lost.
      minor_changes:
        - A grid of a twin begins with a boot of all hosts. Each unit that does not
          come back is a finding, with its cause, its task and a tested fix.
        - A grid tries the likely and cheap cells first, and prints each finding when
          it is first seen. Its progress names what each lab does.
        - A load reads lists of URLs with semicolons, Celery's ``sentinel://``, JDBC's
          forms for several hosts, libpq's ``key=value`` and Go's ``user:password@tcp(host)/database``.
        - The URL of a load may use the inventory's variables anywhere, also as the
          whole URL and for HTTP. Plans, reports and errors hide each part that comes
          from a vault. An undefined name within a password, or in an HTTP path or
          query, is still used as it is written, with a warning.
        - The key ``sentinel_password`` gives a load the Sentinels' own password.
      release_summary: The load no longer causes, hides or misreads failures, and
        reads URLs as people have them. A grid finds failed boots first, and prints
        its findings as it goes.
    fragments:
      - first-findings.yml
      - forwarding.yml
      - inputs.yml
      - loads.yml
      - random-ports.yml
      - safe-fixes.yml
      - socket-activation.yml
      - summary.yml
      - true-causes.yml
      - urls.yml
    release_date: '2027-01-03'
  0.31.0:
    changes:
      bugfixes:
        - A name under ``twin.downloads`` stays closed if it is a CNAME of a host
          of the inventory.
        - A site that still has not recovered after a second wait is a finding, even
          on a starved machine. That wait counts the time since the first one.
        - A twin's host ran out of inodes at 32,768 files, so a large ``pip install``
          failed with "No space left on device" on a disk that was two thirds empty.
          Run ``testbed down``, then ``testbed up``, to give an older twin more inodes.
        - Hosts from one image with apt no longer share a machine id, and their ``systemd-resolved``
          is not masked. Existing hosts get that after ``testbed down`` and ``testbed
          up``.
      minor_changes:
        - A twin can have 64 networks instead of 8.
        - A twin's hosts and its Ansible trust the authorities under ``twin.trusted_authorities``,
          such as that of a company's proxy.
        - An HTTPS load verifies the server's certificate with ``verify_certificate``.
          The first ``testbed up`` sets that if the site has ordered a certificate.
        - At a terminal, ``testbed up`` asks before it refuses a download of a twin,
          and writes a yes into ``twin.downloads``. A module that fails while a host
          is being opened runs again.
        - The hosts under ``twin.stand_ins.notifications`` answer every request with
          success. ``testbed up`` and every verdict list what a twin has stood in
          for.
        - With ``twin.stand_ins.certificates``, a twin answers for Let's Encrypt and
          the other usual ACME directories, with an authority of its own. The ordered
          names lead to the site.
        - With ``twin.stand_ins.secrets``, a lookup in a store of secrets, such as
          1Password, Bitwarden, Vault, sops or AWS, gets a made-up value that is stable
          for its key. Without the key, a playbook that fails at such a lookup names
          it.
        - '``testbed new`` proposes only the hosts that the plays, ``--limit`` and
          ``delegate_to`` reach. Templates still see the rest of the inventory, through
          the new key ``twin.other_hosts``.'
      release_summary: 'Real repositories get a twin: with the hosts that their plays
        reach, downloads in one pass, and stand-ins for certificates, notifications
        and secrets. A grid does less work.'
    fragments:
      - do-less.yml
      - downloads-in-one-pass.yml
      - inodes-of-twins.yml
      - logins-by-bridge.yml
      - new-advice.yml
      - played-hosts.yml
      - secrets-stand-in.yml
      - stand-ins.yml
      - summary.yml
    release_date: '2027-01-04'
  0.32.0:
    changes:
      bugfixes:
        - A fault on a service that calls ``docker run`` also hits the container,
          and an OOM kill of a Quadlet no longer hits only ``conmon``.
        - A partition also cuts the packets that a host passes on, as to its containers
          or as a balancer. Behind a router, it missed them.
      major_changes:
        - Each container on a twin's or an attached host is a unit, such as ``shop-api.docker``,
          with its own row, log, causes and fixes.
        - 'With ``rehearse: true``, a twin''s grid runs each timer and cron job, renews
          each certificate, and gives hosts an empty disk.'
        - With ``twin.runs_containers``, a twin's hosts run Docker and Podman. ``testbed
          new`` proposes the key.
        - '``single_points`` names the tiers with one host. They must serve again
          by themselves within a time, which their cells show.'
      minor_changes:
        - A load can wait for a server's greeting, as in ``tcp://ADDRESS:25``. ``testbed
          up`` proposes one for a site without a page or a store.
      release_summary: A twin runs containers on its hosts, and rehearses its jobs,
        its certificates and the loss of a host.
    fragments:
      - containers.yml
      - real-projects.yml
      - rehearsals.yml
    release_date: '2027-01-04'
  0.33.0:
    changes:
      bugfixes:
        - A reboot waits for a unit that systemd kills only after 90 s; it gave up
          after 30 s. The grid repeats such a reboot for long enough also on a single
          point of failure, where the cell stayed inconclusive. If the host then serves
          too late, the finding names the unit that was slow to stop.
        - A service with a socket, such as Docker, runs again after a fault at whose
          end it was still stopping. It stayed down, which gave a false finding.
        - The grid's cell ``stopped`` uses that action, and so does ``systemctl stop``
          in an experiment of the Chaos Toolkit. Both sent SIGTERM to all processes
          of the unit, which broke the orderly shutdown of a service such as Pacemaker.
        - Unbound on a twin's host also resolves outside names if it has no forwarder.
      minor_changes:
        - The fault ``process`` has the action ``stop``, which is ``systemctl stop``
          and keeps the service down until the end.
      release_summary: Corrections from the whole grids of nine public projects.
    fragments:
      - whole-grids.yml
    release_date: '2027-01-05'
  0.34.0:
    changes:
      breaking_changes:
        - A grid in which no fault could be judged ends with the status 11.
        - 'A replaced host whose playbooks fail, or that does not rejoin its peers,
          is a finding. If its peers refuse it, as etcd''s do without ``member add``,
          and no ``deploy`` step is given, the cell is not checked. To replace no
          host, write ``rehearse: {replacement: false}``.'
        - A run of a URL without any fault fails if over 1 % of the requests do. To
          allow more, set ``error_rate`` in its ``success_criteria``.
        - 'A server that exits with an error while no fault is active fails its run,
          even if it is restarted. To accept that, write ``allowed_crashes: [{by:
          STATUS}]`` in ``system.yml``.'
        - 'A unit of a twin''s playbooks that has failed after the deployment is a
          finding of the grid, and ``testbed status`` calls the twin degraded. If
          the seal or the container is the cause, its cell is not checked. Repair
          the unit, or name it in ``system.yml``, as in ``left_out: {web/mailer: REASON}``.'
        - 'An HTTP load uses new and kept connections in turn, as ``connections: both``
          did. To keep the old behaviour, write ``connections: new``. On attached
          hosts, ``testbed up`` asks for your consent again.'
        - Before a twin's playbooks run, its hosts return to their last good state
          if a run has used them, or if the last deployment was interrupted or has
          failed with other files. Put what you have changed by hand into a playbook.
        - Every service that a twin's playbooks leave running is tested, even if no
          tier lists it. If you have removed one from ``units`` on purpose, add it
          to ``left_out``.
        - 'On a site or a Compose application, a unit that stays down after a crash
          fails the run, also without ``restarts: true``. A list or ``false`` under
          ``restarts`` has no effect there. Give the unit a restart policy, or name
          it under ``may_stay_down``.'
        - The ``junit.xml`` of a grid has a test case for each cell, instead of one
          for each finding. A failed case has the text of its findings.
        - 'The containers of a Compose application follow their restart policies at
          boot too, and ``on-failure:N`` gives up after N restarts. Give each service
          ``restart: unless-stopped``, or name it under ``may_stay_down``.'
        - 'The grid of a twin rehearses its jobs, its certificates and the loss of
          a host by default. To turn that off, write ``rehearse: false`` in ``system.yml``.'
        - The grid's ``cold start`` loses what the hosts have not synced, and the
          new column ``power cut`` does that to one host of each kind. So a database
          with ``fsync=off`` fails. If your store syncs only now and then on purpose,
          set ``longest_loss``.
        - Without ``longest_outage``, a site or a Compose application fails if an
          outage outlasts a fault of two minutes. A tier of one host, and a site after
          a cold start, must serve again within two minutes.
        - '``longest_outage`` holds for every fault on one host, such as a full disk,
          a cut from the peers or a boot without network, and for the renewal of certificates.
          Fix what the grid shows, or list the tier under ``outage.exempt``.'
        - '``testbed run`` inherits the ``longest_outage`` of ``system.yml`` for faults
          on one host, and so does each episode of a search. To allow more in one
          scenario, write ``outage: {longest: 30s}``.'
        - '``testbed up``, and a test that deploys a change, stop with status 13 and
          the cause if the twin''s load does not succeed afterwards. Correct the site,
          or the ``load``.'
      bugfixes:
        - A cell no longer passes while a unit is still stopping, and that stop no
          longer disturbs the next cell. The grid repeats the cell with a fault that
          outlasts the stop.
        - A cell writes for longer than ``longest_loss`` before its fault. That limit
          used to excuse the loss of all its writes.
        - A repeated ``testbed up`` runs the handlers that a failed one has lost.
        - A test no longer uses an outdated deployment of a twin. Every file that
          Ansible has read counts, including dot files, linked roles, collections,
          plugins and an application's sources. Each twin is deployed once more after
          the upgrade.
        - grid - if a scheduled job or a playbook's task ends a service, reboots a
          host or begins an outage, the finding names that job or task, and logrotate's
          hook. It used to offer a restart policy, or name no place.
      major_changes:
        - A cell of the grid has passed, has failed, or was not checked, with the
          reason. The last line counts all three. An accepted failure, and an exempt
          outage over the limit, are not checked.
      minor_changes:
        - A load can have its own ``longest_loss``, and with ``only_data`` its failed
          requests are no outage. ``loads`` can stand beside ``load``.
        - The first ``testbed up`` of a twin logs in to each database and broker with
          the site's own variables, and writes a load for it, with a ``longest_loss``
          that fits its settings. For an existing twin, add the line in "A load for
          each store" of ``docs/reference/loads.md`` to ``system.yml``, and run ``testbed
          up``.
        - grid - all units that stay down for want of a restart policy are one finding,
          with one file of fixes. If a package turns restarts off on purpose, the
          finding has the ``may_stay_down`` line that accepts it.
      release_summary: A grid is green only if the site has survived. Several defaults
        are stricter, also for existing files; ``docs/reference/upgrading.md`` lists
        them with their steps.
    fragments:
      - compose-and-loads.yml
      - deployments.yml
      - grid-faults.yml
      - three-colours.yml
      - true-causes.yml
    release_date: '2027-01-05'
  0.35.0:
    changes:
      breaking_changes:
        - A host under ``twin.downloads`` is open only for reading. If a playbook
          must write to one, move it to ``twin.uploads`` (``driver.uploads`` in Molecule).
        - A playbook on attached hosts needs ``playbook`` in ``attach.also_faults``;
          add that, and repeat ``testbed up``. It skips the hosts that faults must
          not hit, and a task that is delegated to one of them, or to a host that
          is not attached, is refused.
        - A second copy of a project, such as a worktree or a CI job, gets a lab of
          its own, and no longer deploys over the first or removes it. A moved project
          keeps its lab. To remove the lab of another folder, run ``testbed down --lab
          NAME``.
        - A twin no longer reaches an apt source in the site's own networks or inventory.
          Name another mirror in ``image.sources`` or in ``/etc/apt/foundation-testbed.list``.
        - A twin reads HTTPS to most of its downloads with its own authority. Move
          a host to ``twin.uploads`` if its client needs a client certificate, or
          has its own list of authorities, as a vendor's Java and containers in virtual
          machines do. ``testbed up`` names a task that rejects the authority.
        - An apt source with https passes only package files. If a task fetches anything
          else from its host, such as a key, add the host to ``twin.downloads``.
        - Nothing erases data on bare metal without consent. Without a terminal, or
          with ``CI`` set, ``grid``, ``search``, ``regress`` and ``reset`` are refused.
          ``down``, a pipeline, the reset between two scenarios and a change to a
          Compose file now ask too. In scripts, pass ``--yes``, or set ``baremetal.allow_erase``.
        - Only its owner can open ``runs/``, and git ignores it. To let another user
          read the results, copy them.
        - Outside a project, a command no longer uses the demo's cluster. Run it in
          the clone, or name the cluster with ``-i``.
        - The Action's artifact has no log files. To keep them, upload ``runs/`` in
          a step of your own.
        - The controller needs the Python package ``h11``. If you use only the collection,
          install ``requirements/run.txt`` again.
        - The testbed verifies such a server itself, whatever a task says. If your
          machine does not trust it, add its authority to ``twin.trusted_authorities``.
        - Two commands that would change one twin no longer both run. The second ends
          with status 2, and names the first.
        - '``testbed new`` refuses a password in ``--load`` or after ``--``, as it
          would be written into the project. Give ``-e @FILE``, and write ``{{ NAME
          }}`` in the URL.'
        - '``{{ NAME }}`` in a load''s header is now a variable. ``plan.json`` hides
          such headers, and those that look like a login.'
      bugfixes:
        - A full disk under ``runs/`` is named, with the way to go on, and no episode
          is judged by records that it may have cut.
        - '``make purge`` and the variables ``lab_*_purge_images`` keep the images
          that another lab uses.'
      minor_changes:
        - Known secrets are hidden before logs, answers and Ansible's output are stored
          or printed, so no later report can show them.
        - '``testbed status --all`` lists this machine''s labs and caches, with their
          projects and sizes. ``testbed prune`` frees what no lab uses.'
        - '``through`` lets a twin''s load check the data of a store on ``127.0.0.1``
          or a Unix socket. ``testbed up`` proposes such loads; for an existing twin,
          put the line that ``docs/reference/loads.md`` shows back into ``system.yml``.'
      release_summary: No known secret is stored or printed, a twin's downloads only
        read, each copy of a project has its own lab, and real hosts need consent.
    fragments:
      - downloads.yml
      - own-hosts.yml
      - own-labs.yml
      - secrets.yml
      - summary.yml
    modules:
      - description: Remove the cached images that no lab uses (internal)
        name: image_cache
        namespace: ''
    release_date: '2027-01-05'
  0.36.0:
    changes:
      breaking_changes:
        - A ``Row`` in the ``catalogue`` of a fault type has no mechanism and no evidence.
          If you have added a type, remove these two arguments.
        - As in Ansible, a comment or an empty line of a YAML file may no longer start
          with a tab. Use spaces.
        - Campaigns have format 17. In ``episodes.jsonl``, read the details of an
          ``outcome`` under its ``explanations``, ``site``, ``search`` and ``machine``.
        - '``testbed check`` refuses a history in Latin-1. Convert it with ``iconv
          -f latin1 -t utf8``.'
      bugfixes:
        - A loss within ``longest_loss`` no longer fails a run if a busy machine takes
          seconds to finish a power cut.
        - If a fault ends before its effect is seen, as when memory fills slowly,
          the grid repeats the cell with a longer fault.
        - The cell ``cold start`` is not checked, instead of failed without a finding,
          if the resets fail for a unit that ``accepted_failures`` covers.
      minor_changes:
        - The grid's heading states the limit of each single point of failure. Its
          progress counts cells, and no longer estimates the time that is left.
        - The grid's page names the project and its commit, has the grid at the top
          and the advice itself, and fits a phone.
        - The manual is shorter, and ``docs/guides/twin.md`` leads from a repository
          to a grid in CI.
        - YAML files are parsed as Ansible parses them, and faster. A URL with ``?``
          needs no quotes between braces.
        - '``testbed grid`` ends on one screen: why, where and fix of each finding,
          a compact grid, and the verdict. The rest is on the page, and behind ``-v``.'
        - '``testbed up`` shows the running task, what each role has changed, and
          why a task has failed. Ansible''s output is in ``playbooks.log``, and behind
          ``-v``.'
      release_summary: A grid ends on one screen, ``testbed up`` shows only what has
        changed, the manual is shorter, and the deprecated names are gone.
      removed_features:
        - Import ``exit_status`` from ``plugin_utils.inputs``, ``criteria`` from ``plugin_utils.judge``,
          and ``fault_action`` from ``plugin_utils.ansible_adapter``.
        - The internal module ``power_program`` no longer takes ``folder``. ``carry_out``
          waits for the power faults of a run.
        - The internal modules ``preflight``, ``admit``, ``stage``, ``confirm``, ``watch``,
          ``ask_state`` and ``steady_state`` are gone. Use ``carry_out``.
        - The key ``observer_packages`` of ``system.yml`` is gone. Write ``client_packages``.
        - The key ``requirement`` of a contract is gone. Remove it; it had no effect.
        - The key ``workload.max_in_flight`` is gone. Write ``users``, the limit of
          all generators together. Stored plans and findings still run.
        - The listing ``docs/interface.txt`` is gone. The manual says what you can
          rely on.
        - The module ``roles.etcd.files.client_http`` is gone. Import ``roles.observer.files.client_connection``.
        - The modules ``module_utils.agent.fault`` and ``module_utils.agent.values``
          are gone. Import ``module_utils.fault`` and ``module_utils.values``.
        - '``--only`` no longer takes ``broken``, ``round`` and ``bad boot``. Write
          ``failed``, ``rolling partition`` and ``boot without network``.'
        - '``make integration`` is gone; run ``make nodes slow labs``. ``make vm``,
          ``vm-short`` and ``apart`` are gone; run ``make machines``.'
    fragments:
      - cold-start.yml
      - one-screen.yml
      - reading-files.yml
      - removed-names.yml
      - short-manual.yml
      - slow-effect.yml
      - slow-power-cut.yml
      - stored-formats.yml
      - summary.yml
    release_date: '2027-01-05'
  0.37.0:
    changes:
      breaking_changes:
        - A self-hosted runner of the GitHub Action needs a Python 3.15 that ``actions/setup-python``
          can find or download.
        - If your playbooks need an older Ansible, and have used the testbed's, install
          that version and name it in ``twin.ansible_playbook``.
        - The machine that runs the commands needs Python 3.15 and ansible-core 2.22.
          Install that Python, and create the testbed's environment again with it.
      bugfixes:
        - A challenge is asked where its name leads. A standby passed although the
          floating address did not have its token.
        - A crashed unit with a ``RestartSec`` above 15 s is judged by the time that
          it takes, and is no longer inconclusive.
        - A cron job no longer passes if its schedule never fires, or if nothing starts
          its folder.
        - A plain ``visudo -c`` succeeds on a twin's hosts.
        - A service that exits while Docker is still starting its containers after
          a fault is no longer reported as crashing by itself.
        - A silent test that says no, as in ``grep -q ... && alert``, is no longer
          a finding. A job that a standby skips passes if a peer has run it.
        - A stored finding with ``max_in_flight`` runs with as many connections as
          when it was found, and is not refused if that limit is small.
        - A unit that has failed after the deployment again names the task that wrote
          its file.
        - Before Ansible 2.19, a made-up secret has fields without ``from_json``,
          as a real one in JSON has.
        - Docker's containers are also found under ``userns-remap``.
        - Downloads over TLS, clients with TLS and the pytest fixture work with conda-forge's
          Python.
        - Each cell of a site is watched for 15 s after its fault. An outage that
          began 12 s after a heal could be missed, or blamed on the next cell.
        - If the only hosts have ``ansible_connection=local``, ``testbed new`` names
          that as the reason for its refusal.
        - If the unit podman-restart covers ``unless-stopped``, but is not enabled,
          the diagnosis names the unit and not the policy.
        - The finding for a certificate names the task that has ordered that certificate.
        - The hosts of a new twin have ``dbus-user-session``, so the timers of lingering
          users are checked.
        - The progress line of a grid or a search names what each lab does. On some
          file systems, it often left that out.
        - The scenario ``foundation_memory_pressure_and_a_partition`` no longer fails
          if etcd's leader happens to be a slow node.
        - With ansible-core 2.22, runs reach the hosts, and a failed item of a loop
          shows its own message.
        - acme.sh, a renewer in a second container, and Postfix without a hook no
          longer fail the cell ``certificates renewed`` when they are correct.
        - lego's random sleep, and the layers in Docker's containerd store, no longer
          leave a certificate unchecked.
      minor_changes:
        - A certificate that can expire between two runs of its job, or before a job
          reloads its server, is a finding.
        - A failure that a recorded setting explains, such as ``Restart=no``, is not
          repeated, and its fix is tried once. Idle copies try fixes during the grid.
        - A port that was filtered after the deployment, and is open after a boot,
          is a finding of the cell ``cold start``.
        - A program that starts with a unit, beside its main one, and is missing after
          a fault or a boot, is a finding. Workers on demand are not.
        - A unit that lacks a folder in ``/run`` after a boot no longer makes each
          reset of a grid run the playbooks. Its cells say ``with help``.
        - Cells that cannot affect each other share a run, and run alone only if that
          leaves a doubt. So do the cells of the playbooks, and replaced hosts.
        - Containers keep the compiled code of Ansible's modules, as virtual machines
          do. An existing lab gets this when it is created again.
        - Each program under supervisor is a row of the grid, such as ``worker.supervisor``.
          Findings name its setting, its task and its log, and offer a fix.
        - Each service of a lingering user is a row of the grid, such as ``web.app.user``.
          The grid tries a fix if it is not enabled or not restarted.
        - If a host redirects a port, as from 80 to 8080, ``testbed up`` proposes
          the outer one as the load.
        - If only a restart of its server has renewed a certificate, the grid says
          that the server's timer is not tested.
        - The ``unit`` of an OOM kill may be a list.
        - The cell ``scheduled jobs`` traces each job's processes. It finds a missing
          command, and a failure in a pipe or in the background, and quotes its message.
        - The grid finds a job that starts in every minute of one hour, a file that
          logrotate ignores, and a service that still writes to a deleted log.
        - The jobs in ``/etc/anacrontab`` run too.
        - The stand-in for certificates offers Let's Encrypt's profiles, with their
          lifetimes.
        - With several labs, the long cells of a grid start first.
      release_summary: Programs have rows, a job's hidden failures are found, and
        independent cells share a run. The controller needs Python 3.15.
    fragments:
      - faster-grid.yml
      - programs-and-jobs.yml
      - python-3.15.yml
      - release.yml
    release_date: '2027-01-08'
  0.38.0:
    changes:
      breaking_changes:
        - The GitHub Action refuses ``pull_request_target``, and gives a fork's code
          none of the job's variables. Use the event ``pull_request``.
      bugfixes:
        - A job fails if a command that it gives to a program such as ``flock`` or
          ``find -exec`` is not found.
        - Lines of one cron table with the same command count as one schedule when
          a certificate's renewals are judged.
        - The GitHub Action loads the kernel modules that a twin with containers needs.
      major_changes:
        - '``testbed diff`` finds out whether a change to a twin''s repository is
          safe to deploy. With ``--upgrade``, it tries newer packages.'
      minor_changes:
        - A grid confirms a failure with one repeat if that has the same named cause.
        - The GitHub Action runs ``testbed diff`` on a pull request, and keeps its
          base in the cache with the input ``cache-key``.
      release_summary: '``testbed diff`` judges a change before it is merged.'
    fragments:
      - diff.yml
      - grid.yml
      - jobs.yml
      - summary.yml
    modules:
      - description: Find out whether a change to a twin's repository is safe to deploy
        name: diff
        namespace: ''
      - description: Take one step of a diff (internal)
        name: diff_step
        namespace: ''
    release_date: '2027-01-08'
  0.39.0:
    changes:
      breaking_changes:
        - A twin's grid fails for an outage of which its monitoring tells nobody,
          and for a site that stays down after overload. ``rehearse`` turns either
          off, with ``alerts`` or ``overload``.
        - New hosts of a twin lack ``prometheus-node-exporter``, and so its metrics
          of file systems and sockets. Add it to ``image.packages`` if a query needs
          them.
      bugfixes:
        - A task that installs ``prometheus-node-exporter`` in a twin starts it. Run
          ``testbed down`` and ``testbed up`` for that.
      major_changes:
        - The cell ``overloaded`` raises the load until the site fails, and judges
          its recovery.
        - The column ``alerted`` follows an alert through the site's own Prometheus
          and Alertmanager, or waits for any other monitor's message.
      minor_changes:
        - A URL as the load takes ``stages`` and ``find_limit``.
        - Cells that share a run are halved if their fault starts late, and no longer
          run one by one.
        - The stand-ins for notifications take mail, and ``testbed up`` proposes the
          hosts that the monitoring calls.
      release_summary: A twin's grid asks whether anyone is told of an outage, and
        whether the site recovers from overload.
    fragments:
      - alerts.yml
    release_date: '2027-01-08'
  0.40.0:
    changes:
      breaking_changes:
        - New hosts from an image of Ubuntu 26.04 get ``sudo-rs``, as its servers
          do. Run ``testbed down`` and ``testbed up`` for that.
      bugfixes:
        - A diff no longer uses a base whose boot it has not seen, or one that was
          deployed with another ``system.yml``.
        - A host with systemd 258 or newer boots on a machine with cgroup v1.
        - On a busy machine, ``testbed up`` looks again before it proposes a backend
          as the load, instead of its floating address.
        - The clock of an emulated machine no longer runs at a wrong rate after a
          boot on a busy host. Run ``testbed down`` and ``testbed up`` for that.
        - The rotation of logs is not checked, instead of left out, on a host without
          logrotate.
      major_changes:
        - '``bin/testbed-container`` runs ``testbed`` in a privileged container, from
          the new ``Containerfile``.'
      minor_changes:
        - A deployment that fails in a diff names the edited tasks too.
        - A run waits for a clock that is being corrected.
        - '``testbed diff`` keeps the change that it has deployed on fresh hosts.
          Once that is committed, it needs no deployment as the base.'
        - '``testbed doctor`` and ``up`` refuse a ``cp`` that cannot copy the disks
          of a twin.'
      release_summary: The testbed runs in Docker or Podman, and a merged change is
        the base of the next diff.
    fragments:
      - container.yml
    release_date: '2027-01-08'
  0.40.1:
    changes:
      bugfixes:
        - A unit that the twin's memory limit kills during the deployment is no finding.
        - An overload with TLS no longer uses up the memory of the host that sends
          it.
        - If a web site answers with a server error, ``testbed up`` says so, and proposes
          no database or default page as the load.
        - Nor is a packaged unit that no container can run, such as ``nvmf-autoconnect``
          or ``atopacct``.
        - The settings that a playbook gives apt, such as a proxy, win over those
          of this machine.
      minor_changes:
        - A grid needs no reset after a unit that only lacks a restart policy.
      release_summary: Fixes from the grids of public projects.
      security_fixes:
        - The images of nodes no longer keep this machine's proxy for apt, or its
          password. Run ``testbed down`` and ``testbed up`` for that, and ``make purge``
          or ``testbed down -e lab_container_purge_images=true`` to remove the earlier
          images.
    fragments:
      - projects.yml
    release_date: '2027-01-08'
  0.40.2:
    changes:
      bugfixes:
        - A grid or a search ends once the playbooks have failed in two labs in a
          row, instead of trying five.
        - If a balancer answered 502, 503 or 504, ``testbed up`` proposed one of its
          backends as the load, so the grid missed that the site was down. It now
          names the balancer's page. Check the ``load`` of a twin with a balancer.
        - In ``testbed diff``, a server that fails for every path is no further problem
          for its unknown paths.
        - On cgroup v1, an OOM kill gave up after 10 s, in which a slow machine cannot
          fill a node's memory. It now tries for as long as the fault lasts.
        - The restart of a container was sometimes not proved, if it ended just while
          the agent looked.
      minor_changes:
        - The load that ``testbed up`` proposes gets a lower ``rate`` if its page
          takes over 20 ms.
      release_summary: The first ``testbed up`` proposes better loads. The stored
        formats are unchanged.
    fragments:
      - proposed-loads.yml
    release_date: '2027-01-09'
  0.40.3:
    changes:
      bugfixes:
        - A host that had to serve again in time could fail for the delay that other
          labs had caused. Such a cell is now repeated alone.
        - A process fault was not proved if a unit took over 15 s to start and had
          no main process until then, as with ``Type=forking``. Its cell was then
          not checked.
        - A short run, or the boot of a reset, could fail because a host under ``single_points``
          did not get the time that it is allowed.
        - After a slow shutdown, the cell with the playbooks after a reboot could
          take a quarter of an hour, and still be inconclusive.
        - On a busy machine, a twin's playbook could fail because ``sudo`` took more
          than Ansible's 10 s. Logins now get 60 s.
        - The map said that no request reaches an application, or its database, if
          a proxy opened a new Unix connection to it for each request.
        - '``testbed up`` gave up on a busy machine while its containers were still
          booting. They now have 120 s to answer ssh, as at a reset.'
      minor_changes:
        - The load that ``testbed up`` proposes for a slow page has half the ``rate``,
          so that the site can catch up after a restart.
      release_summary: Sites that are slow to start or to stop get right answers.
        The stored formats are unchanged.
    fragments:
      - proved.yml
    release_date: '2027-01-09'
  0.40.4:
    changes:
      bugfixes:
        - A database load no longer creates its table on a replaced host before the
          restore. That made a correct restore fail.
        - A few slow requests just before a fault that causes an outage no longer
          add the finding "The site fails without any fault".
        - An outage in which a host that is cut off takes the floating address too
          gets that diagnosis, and no advice to shorten timers.
        - The devcontainer gets the same namespace of cgroups and the same ``/run``
          as the container of ``bin/testbed-container``.
        - The fix for a container that has used up its restarts names its restart
          policy.
      release_summary: Restores and partitions of floating addresses get right answers.
        The stored formats are unchanged.
    fragments:
      - restore.yml
    release_date: '2027-01-09'
  0.40.5:
    changes:
      bugfixes:
        - A link fault or a partition with ``peers`` between two balancers cuts their
          multicast also if every host runs a common unit. The standby then takes
          the floating address.
        - If several faults excuse an exit, the note names the one that began last.
        - On a machine that forwards packets, as one with Docker does, ``up`` no longer
          lays out an unchanged topology again.
      minor_changes:
        - The testbed needs pytest-testinfra 11.
      release_summary: Fixes for partitions and topologies. The stored formats are
        unchanged.
    fragments:
      - 0.40.5.yml
    release_date: '2027-01-09'
  0.40.6:
    changes:
      bugfixes:
        - A container that stays down is one finding. Docker's helpers for it, such
          as ``docker-proxy``, no longer count as missing programs. A twin that runs
          already gets this with the next ``down`` and ``up``.
      release_summary: A fix for sites with Docker. The stored formats are unchanged.
    fragments:
      - 0.40.6.yml
    release_date: '2027-01-10'
  0.40.7:
    changes:
      bugfixes:
        - A cell no longer passes because a starved machine has slowed a failing unit
          down so much that it missed its start limit. Such a run is ``unknown``,
          and a campaign repeats it alone.
        - An exit with an error is no longer a crash while a host is still booting
          after the load has ended.
        - If a node never saw a fault end, a later exit with an error makes the run
          ``unknown`` instead of failing it.
      release_summary: Fixes for starved machines. The stored formats are unchanged.
    fragments:
      - 0.40.7.yml
    release_date: '2027-01-10'
  0.40.8:
    changes:
      bugfixes:
        - A delay of a link is proved even if a busy machine has held up most of the
          probes before the fault.
        - A fault whose host becomes healthy only after the load no longer explains
          exits with an error for the rest of the run, but for the usual 30 s.
        - If the repeat of a starved run is too short for a verdict, a grid makes
          its fault longer instead of leaving the cell inconclusive.
        - With ``--fail-if-worse`` and in ``diff``, a single point of failure that
          never came back, before or now, is no longer worse because the testbed has
          waited longer for it.
      release_summary: Fixes for grids and busy machines. The stored formats are unchanged.
    fragments:
      - 0.40.8.yml
    release_date: '2027-01-10'
  0.40.9:
    changes:
      bugfixes:
        - If the load ends before a single point of failure is back or has used up
          its time, the verdict says so, instead of "too close to tell".
      release_summary: One clearer message. The stored formats are unchanged.
    fragments:
      - 0.40.9.yml
    release_date: '2027-01-10'
