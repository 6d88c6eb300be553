---
argument_specs:
  main:
    short_description: A host outside the partitions that generates the load
    description: Installs the clients' packages. The first observer also runs Prometheus.
    options:
      observer_remote_write:
        description: Where Prometheus sends its metrics, as its own setting C(remote_write).
        type: list
        elements: dict
        default: []
