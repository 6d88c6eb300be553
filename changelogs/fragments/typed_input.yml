---
minor_changes:
  - Scenarios, ``cluster.yml`` and ``system.yml`` accept values as people type them, such as ``1m30s``, ``30 sec``,
    ``500us``, ``20%``, ``512MB``, ``1GiB``, ``10Mbit``, ``1e-3``, a start at ``0``, and one value for a list.
  - A scenario may be JSON. Files may have a byte order mark, be UTF-16, and have tabs outside YAML's indentation.
  - An empty ``nodes``, a number such as ``010``, and a bare time in a short form get a warning with their meaning.
  - Errors about a Chaos Toolkit experiment name the activity and its function. A fault that differs a little from its
    action gets a warning.
  - A locustfile that does not import is reported with its line. A ``LoadTestShape`` gets a warning, as it is not used.
bugfixes:
  - Chaos Toolkit actions that became a fault with another effect are now errors. These are a clean shutdown
    (``poweroff`` without ``-f -n``, ``stop_instance`` and ``stop_instances`` without ``force``), ``reboot`` with
    options, ``-j REJECT``, netem on ``lo``, a second netem on a device, and commands with shell syntax.
  - Chaos Toolkit faults last as long as written. Pauses of skipped activities and of the hypothesis were dropped, pauses
    in the background delayed later activities, short faults were stretched to 5 s, and an action could end the wrong
    faults or none.
  - Chaos Toolkit arguments mean what they mean to their program. This corrects numbers given as text (such as
    ``grace_period``), ``rand`` and ``count`` of ``delete_nodes``, the port of a proxy, large rates, port ranges, the
    units of ``tc``, and the names that ``pkill`` matches.
  - A locustfile that exits when it is imported, or that adds a required option, is refused before the run starts.
