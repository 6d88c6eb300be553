---
argument_specs:
  main:
    short_description: Set up the topology and check it
    description: Applies the links and latencies of the inventory, then measures them.
    options:
      network_timeout_s:
        type: float
        default: 10
        description: Seconds to wait until all hosts reach each other, and again until every path is as expected.
  absent:
    short_description: Remove the topology from a node, and nothing else
    description: The node reaches all others directly again.
    options: {}
