---
release_summary: The testbed runs in Docker or Podman, and a merged change is the base of the next diff.
major_changes:
  - "``bin/testbed-container`` runs ``testbed`` in a privileged container, from the new ``Containerfile``."
minor_changes:
  - "``testbed diff`` keeps the change that it has deployed on fresh hosts. Once that is committed, it needs no deployment as the base."
  - A deployment that fails in a diff names the edited tasks too.
  - A run waits for a clock that is being corrected.
  - "``testbed doctor`` and ``up`` refuse a ``cp`` that cannot copy the disks of a twin."
breaking_changes:
  - "``testbed up`` creates the hosts from ``image.from`` again. Those of Ubuntu 26.04 get ``sudo-rs``, as its servers do."
bugfixes:
  - A host with systemd 258 or newer boots on a machine with cgroup v1.
  - The rotation of logs is not checked, instead of left out, on a host without logrotate.
  - The clock of an emulated machine no longer runs at a wrong rate after a boot on a busy host. Run ``testbed down`` and ``testbed up`` for that.
  - A diff no longer uses a base whose boot it has not seen, or one that was deployed with another ``system.yml``.
  - On a busy machine, ``testbed up`` looks again before it proposes a backend as the load, instead of its floating address.
