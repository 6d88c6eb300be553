---
major_changes:
  - >-
    A search of a twin, of a system with tiers or of a Compose application begins with a grid. It tries each fault on each
    unit, host and connection, and shows what each costs. A pass needs its crashes, pauses, cuts, reboots and rounds,
    instead of every variant.
minor_changes:
  - system.yml - ``load`` may be a URL, which is requested at a fixed rate.
  - Every run shows the longest outage and the failed requests of each fault, also after its heal. ``outage`` sets what counts as one.
  - "``longest_outage`` is a criterion, and a promise in ``system.yml`` that searches judge under single faults."
  - Runs record who holds each floating address. With ``longest_outage``, two holders fail a run. A twin's scenarios can name the ``holder``.
  - A run names the units that stay down between a crash and its heal. That fails it if ``system.yml`` has ``restarts``.
bugfixes:
  - "``system_availability`` is ``unknown`` if users who wait for their answers sent so little during an outage that it would fail by time."
  - A command load to an address that floats between the nodes counts as load on the system.
