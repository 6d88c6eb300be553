---
minor_changes:
  - foundation's option ``slow_link`` moves etcd's leadership to a member with faster links. ``foundation_memory_pressure_with_partitions`` sets it.
  - The gallery's PostgreSQL, Galera and RabbitMQ declare actions.
bugfixes:
  - A missed criterion of the load is ``unknown``, not a failure, if a client's library could not start a thread on the observer.
  - A ``storage`` fault stays proved if a unit was started on the damaged file and has rewritten it. Such episodes of the variant ``damage`` were void.
