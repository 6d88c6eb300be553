---
bugfixes:
  - Requests on kept connections no longer fail on a healthy server that closes idle connections after a round time, such as 1 s.
  - A load with a MySQL or MariaDB administrator no longer writes to a read-only replica, which hid the outage and showed lost writes.
  - A load with several MySQL, Redis or PostgreSQL hosts starts and cleans up while the first host is a replica.
  - A load with several PostgreSQL hosts starts at the last good host, so a silent standby in first place is no outage. ``load_balance_hosts`` also works with libpq 15.
  - The load no longer makes a paused MySQL or MariaDB block its address, and no longer fills the connection slots of a server whose writes wait.
  - Writes that Redis has evicted, or that a policy of RabbitMQ has expired, make a run ``unknown`` instead of counting as lost.
  - A Redis user needs no permission for ``PING`` or ``SELECT 0``.
  - Two loads on the same database no longer remove each other's table when a run starts.
minor_changes:
  - A verdict says if the load has tested only a quorum queue, and ``testbed up`` writes ``queue_arguments`` into the load that it proposes.
