---
bugfixes:
  - >-
    The gallery's NATS no longer stays unhealthy with ``no suitable peers for placement`` after some deployments
    and resets. A server that does not join is restarted. The check uses NATS's monitoring port, 8222.
