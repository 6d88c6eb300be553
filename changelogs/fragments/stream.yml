---
minor_changes:
  - The new workload ``stream`` tests watches and subscriptions, with deletes and sessions that resume. etcd and NATS support it.
  - etcd has the action ``compact_all``, which compacts at the newest revision.
  - Where nodes disagree, the verdict shows the key on which they differ most, and what differs.
  - The story of a failure has all log lines if there are at most 40.
bugfixes:
  - Lost writes that had only been read were counted as acknowledged. The verdict now gives both counts.
  - An episode with a power or disk fault synced whatever the server had left unsynced at its start. After a reset, it now syncs before the start.
