---
minor_changes:
  - foundation's option ``slow_link`` moves etcd's leadership to a member with faster links. ``foundation_memory_pressure_with_partitions`` sets it.
  - The role ``etcd`` takes ``etcd_memory_target_mib`` and ``etcd_quota_mib``. Both are off by default; ``inventories/mabeam`` sets them.
bugfixes:
  - foundation and mabeam compact etcd's history and limit what they have in flight, and mabeam needs less memory. ``high_frequency_trading`` ran etcd out of memory.
