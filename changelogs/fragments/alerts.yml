---
release_summary: A twin's grid asks whether anyone is told of an outage, and whether the site recovers from overload.
major_changes:
  - The column ``alerted`` follows an alert through the site's own Prometheus and Alertmanager, or waits for any other monitor's message.
  - The cell ``overloaded`` raises the load until the site fails, and judges its recovery.
minor_changes:
  - A URL as the load takes ``stages`` and ``find_limit``.
  - The stand-ins for notifications take mail, and ``testbed up`` proposes the hosts that the monitoring calls.
  - Cells that share a run are halved if their fault starts late, and no longer run one by one.
breaking_changes:
  - A twin's grid fails for an outage of which its monitoring tells nobody, and for a site that stays down after overload. ``rehearse`` turns either off, with ``alerts`` or ``overload``.
  - New hosts of a twin lack ``prometheus-node-exporter``, and so its metrics of file systems and sockets. Add it to ``image.packages`` if a query needs them.
bugfixes:
  - A task that installs ``prometheus-node-exporter`` in a twin starts it. Run ``testbed down`` and ``testbed up`` for that.
