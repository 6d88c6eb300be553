---
minor_changes:
  - Systems are found in your own project and in other collections; ``new_system`` writes an example.
  - Clients for HTTP, SQL, Redis and AMQP are described in ``system.yml``; ``try_client`` tries one without a lab.
  - The inventory's ``image`` sets the nodes' Debian release, package sources and own builds.
  - A wheel brings the ``testbed`` command; ``repeat`` runs a scenario with several seeds.
  - Faults and load are live metrics, which ``observer_remote_write`` sends to your own Prometheus.
breaking_changes:
  - The modules that are steps of a run take only the run's ``folder``.
