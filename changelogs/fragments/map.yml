---
release_summary: The testbed maps the running site, hits its active hosts, and demands that it becomes whole again.
major_changes:
  - >-
    ``testbed status --map`` shows who listens and who calls whom, idle and under load. The grid's page draws
    the way of a request.
  - >-
    The grid has rows for the active and the standby hosts of a unit, and for a child that listens on a port of
    its own. If a leader may be hidden, it crashes and pauses each host. Each cell names its host.
  - >-
    A run of a site or an application fails as ``not whole`` if a port no longer listens, or a peer has not
    rejoined. ``accepted_differences`` in ``system.yml`` accepts that.
minor_changes:
  - Scenarios can aim at ``active-TIER-UNIT`` and ``standby-TIER-UNIT``, and at one ``program`` of a unit.
  - >-
    The column ``cut from peers`` cuts a host off from its peers but not from its clients, until another one
    has taken over.
  - >-
    The grid marks the units that no request reaches. It is ``unknown`` if the load reaches no tier behind the
    first, unless ``accepted_reach`` gives a reason.
  - >-
    ``managed`` in ``system.yml`` lists the units that a cluster manager moves. No heal starts them. The first
    ``testbed up`` of a twin and ``testbed new --attach`` propose it.
  - Of several groups with the same hosts, a new tier is named after the program that was started last.
  - A cell whose fault has left no mark ends its load 15 s after the heal.
  - The ledger no longer has ``connection`` events; ``map.json`` has the flows.
  - The grid gives repeats to labs that are reset anyway, and switches a copy off while it waits for its reset.
bugfixes:
  - The heal starts the dependents that a stop has taken down. A listed one still fails the run, except after a ``kill`` with ``hold``.
  - The heal restarts a unit from an init script that has no process left, and a socket that has failed meanwhile.
  - "``testbed new --attach`` finds a floating address that is alone on an interface of its own."
