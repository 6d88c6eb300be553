---
major_changes:
  - >-
    With ``rehearse: true``, a twin's grid runs each timer and cron job, renews each certificate, and gives hosts an empty disk.
  - >-
    ``single_points`` names the tiers with one host. They must serve again by themselves within a time, which their cells show.
minor_changes:
  - >-
    A load can wait for a server's greeting, as in ``tcp://ADDRESS:25``. ``testbed up`` proposes one for a site without a page or a store.
  - >-
    ``testbed up`` waits up to 20 s for a first page, and prefers a page on port 80 or 443 to a store that reaches no more tiers.
  - >-
    A finding explains a crash that systemd does not notice, as a script in ``/etc/init.d`` has started the program.
  - >-
    If a download of a twin fails, ``testbed up`` names the authorities that only this machine trusts.
  - >-
    ``testbed up`` says if a host with a failed unit has run out of memory.
  - >-
    ``make test-changed`` runs the slow lab tests that use a changed file, and ``make covering`` measures which those are.
bugfixes:
  - >-
    A unit that had failed in a twin's deployment no longer holds up its resets.
  - >-
    A grid waits up to 2 min for units that restart slowly after a crash. Their cell was inconclusive.
