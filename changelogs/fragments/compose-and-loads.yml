---
breaking_changes:
  - >-
    An HTTP load uses new and kept connections in turn, as ``connections: both`` did. To keep the old
    behaviour, write ``connections: new``. On attached hosts, ``testbed up`` asks for your consent again.
  - >-
    The containers of a Compose application follow their restart policies at boot too, and ``on-failure:N``
    gives up after N restarts. Give each service ``restart: unless-stopped``, or name it under
    ``may_stay_down``.
minor_changes:
  - For a Compose application, ``testbed new`` writes ``longest_outage`` and ``single_points``.
  - >-
    The first ``testbed up`` of a twin logs in to each database and broker with the site's own variables, and
    writes a load for it, with a ``longest_loss`` that fits its settings. For an existing twin, add the line
    in "A load for each store" of ``docs/reference/loads.md`` to ``system.yml``, and run ``testbed up``.
  - >-
    A load can have its own ``longest_loss``, and with ``only_data`` its failed requests are no outage.
    ``loads`` can stand beside ``load``.
bugfixes:
  - A server that sends status 408 as it closes an idle connection no longer fails a request.
