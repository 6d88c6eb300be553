---
bugfixes:
  - >-
    ``testbed check`` no longer passes a history whose lines contradict its times, if these are quoted numbers
    or ISO 8601 dates. ``--order-by time`` accepts such times.
