---
minor_changes:
  - The HTTP client has the keys ``errors_at`` and ``proxy_repeats``, and its operations have ``refusal_patterns``.
  - The terminal, the summary and the report show how late a fault was, and which faults did not keep their planned order.
bugfixes:
  - An HTTP write is unknown, not successful, if its answer has status 200 but reports an error or does not match its ``pattern``.
  - The ``pattern`` of an HTTP operation without ``value`` applies to the body of the answer.
  - A refused ``PUT``, ``DELETE`` or ``GET`` that writes is unknown if a proxy may have repeated it. ``testbed new`` writes with ``POST``.
  - The time that a link fault needs to prepare counts as lateness. So does the time by which the rules of a partition are loaded late.
  - The scenario ``zookeeper_sync`` no longer claims linearizable reads, and the gallery states that Galera is serializable only within one node.
