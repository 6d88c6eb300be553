---
minor_changes:
  - The ``options`` of a scenario's clients can set any key of a ready-made client. The terminal and the report show the settings, without secrets.
  - A key of any input file that can have no effect gets a warning.
  - The HTTP client has the key ``successes``, for further statuses that mean done.
breaking_changes:
  - The outcome of a write that gets HTTP status 202 is unknown. If your server has finished it by then, add ``successes`` with 202.
  - The SQL client needs ``python3-cryptography`` for the server ``mysql``. ``testbed up`` asks you to recreate such a lab.
bugfixes:
  - Declared ``client_options`` of a ready-made client take effect; they were ignored.
  - The SQL client sends the isolation level with each PostgreSQL transaction, so it holds behind PgBouncer.
  - The SQL client logs in to MySQL 8 after a restart of the server.
  - A transaction that YugabyteDB reports as expired at ``COMMIT`` has an unknown outcome.
  - The HTTP client sends an own ``Host`` or ``Content-Type`` only once, and ``failures`` also applies to statuses below 300.
  - The RabbitMQ example uses quorum queues, as classic ones deliver messages again after a crash.
