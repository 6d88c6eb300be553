---
minor_changes:
  - A Redfish controller can be trusted by its certificate's SHA-256 fingerprint, with ``fingerprint`` under ``power``. The error for an
    untrusted certificate shows what to write.
  - An IPMI account may be an operator, with the key ``privilege`` under ``power``.
  - Missing metrics are reported in the terminal, too. A run keeps the metrics that were fetched before its observer rebooted.
bugfixes:
  - Redfish - an authority from a plain ``openssl req -x509`` works on Python 3.13.
  - Redfish - the power state ``PoweringOff`` no longer counts as off, nor null as on. The testbed waits up to 20 s for a definite state,
    and refuses power faults on a controller that reports none.
  - Redfish - redirects on the same host work with or without the default port, also for a reset. Errors include the controller's explanation.
  - IPMI - ``IPMITOOL_PASSWORD`` in the environment no longer replaces the inventory's password.
  - Runs of more than three hours, or more than a day, keep their metrics.
  - A system's ``metrics.path`` may have a query, percent-encoding, and characters that YAML treats specially. A path that Prometheus cannot
    request is an error.
  - The Grafana dashboard shows rates at any ``scrape_interval``. Import it again, and run ``testbed up`` once on an existing lab.
