---
minor_changes:
  - >-
    ``testbed new`` says which distribution the hosts run, and when Debian is only assumed. It also finds it in the inventory and
    in the package modules, and reads the playbooks with that distribution's facts.
  - >-
    ``testbed new`` warns of ACME, notifications, stores of secrets, disks, network mounts, tunnels and snaps, and writes
    ``twin.stand_ins`` for the first three.
  - >-
    The hosts of a twin take ``image.from`` with ``provider: vm`` too. They boot Debian's kernel.
bugfixes:
  - >-
    ``testbed new`` no longer takes a distribution or addresses from unused or downloaded roles, sends a repository's own roles to
    Galaxy, or warns of tasks for other systems that have a condition.
  - >-
    Hosts from one image with apt no longer share a machine id, and their ``systemd-resolved`` is not masked. Existing hosts get
    that after ``testbed down`` and ``testbed up``.
  - >-
    The manual's image of Rocky Linux applies kernel settings at boot, can install ``curl``, has EPEL, and also builds from
    AlmaLinux. An image without ``systemd-sysctl`` gets a warning, as its hosts lose those settings.
