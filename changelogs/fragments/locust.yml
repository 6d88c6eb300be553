---
minor_changes:
  - "A locustfile can be the load of a scenario (``engine: locust``)."
