---
minor_changes:
  - The ``options`` of a scenario's clients can set any key of a ready-made client. The terminal and the report show the settings, without secrets.
  - A key of any input file that can have no effect gets a warning.
  - The HTTP client has the key ``successes``, for further statuses that mean done.
bugfixes:
  - A write that gets HTTP status 202 no longer counts as done. If your server has finished it by then, add ``successes`` with 202.
  - Declared ``client_options`` of a ready-made client take effect; they were ignored.
  - The SQL client sends the isolation level with each PostgreSQL transaction, so it holds behind PgBouncer.
  - The SQL client logs in to MySQL 8 after a restart of the server. This needs new nodes: ``testbed down``, then ``testbed up``.
  - A transaction that YugabyteDB reports as expired at ``COMMIT`` has an unknown outcome.
  - The HTTP client sends an own ``Host`` or ``Content-Type`` only once, and ``failures`` also applies to statuses below 300.
  - The RabbitMQ example uses quorum queues, as classic ones deliver messages again after a crash.
