---
minor_changes:
  - >-
    ``testbed new`` follows an ``include_role`` in a loop, and finds a floating address in variables with keepalived's or Pacemaker's settings.
bugfixes:
  - >-
    A twin's playbooks can install and start ``systemd-resolved``, which was masked.
  - >-
    In a twin, ``apt`` uses a proxy that the playbooks have set up on one of its hosts. It went around every proxy.
  - >-
    Unbound on a twin's host accepts the answers of the twin, which have no DNSSEC.
  - >-
    A task that loads an AppArmor profile succeeds without effect in a twin. It failed.
  - >-
    ``twin.stand_ins.secrets`` works with ansible-core 2.16.20.
  - >-
    For a unit that does not start, ``where`` first names the task that wrote its unit file.
  - >-
    Playbooks that fail at the same task in two cells are one finding.
