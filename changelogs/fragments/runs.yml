---
bugfixes:
  - A scenario with ``options`` is judged even if all its nodes are down at the end.
  - A run is refused if the nodes were updated but their systems were not deployed again.
  - A Locust user that stops keeps its ``wait_time`` before it starts again.
