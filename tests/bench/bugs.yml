---
# The rows of `make bench-bugs`. A scenario names only options, a workload and a promise: the search decides the rest.
# It has `clients` only if the bug needs a client option. `version` is the one searched, or else one that has the bug.

- id: nats-lazy-fsync
  link: https://jepsen.io/analyses/nats-2.12.1
  version: "2.10.27"
  cluster: nats
  scenario: {workload: {type: set}}
  kinds: [lost]
  certify: true

- id: MDEV-38974
  link: https://jepsen.io/blog/2026-03-16-mariadb-galera-cluster-12.1.2
  version: "10.11.19"
  cluster: galera
  scenario: {options: {flush_log_at_commit: 0}, workload: {type: set, promise: eventual}}
  kinds: [lost]

- id: MDEV-38976
  link: https://jepsen.io/blog/2026-03-16-mariadb-galera-cluster-12.1.2
  version: "10.11.19"
  cluster: galera
  scenario: {workload: {type: set, promise: eventual}}
  kinds: [lost]
  note: Reported for 12.1.2.

- id: MDEV-38977
  link: https://jira.mariadb.org/browse/MDEV-38977
  version: "10.11.19"
  cluster: galera
  scenario:
    options: {settings: strictest} # without innodb_snapshot_isolation, even one server loses updates
    workload:
      type: list_append
      promise: snapshot isolation
      clients: [{to: each, options: {isolation: repeatable read}}]
  kinds: [lost update, G-single]
  note: Reported for 12.1.2.

- id: MDEV-38999
  link: https://jepsen.io/blog/2026-03-16-mariadb-galera-cluster-12.1.2
  version: "10.11.19"
  cluster: galera
  scenario: {workload: {type: register, promise: linearizable}}
  kinds: [stale]

- id: redis-sentinel-2013
  link: https://aphyr.com/posts/283-jepsen-redis
  version: "7.0.15"
  cluster: sentinel
  scenario: {workload: {type: set}}
  kinds: [lost]
  certify: true

- id: patroni-asynchronous
  link: https://patroni.readthedocs.io/en/latest/replication_modes.html
  version: "3.0.2"
  cluster: patroni
  scenario: {workload: {type: set}}
  kinds: [lost]

- id: patroni-2787
  link: https://github.com/patroni/patroni/pull/2787
  version: "3.0.2"
  cluster: patroni
  scenario: {options: {synchronous_mode: "on"}, workload: {type: set}} # or any failover could lose commits
  kinds: [lost]
  note: A loss is this bug only if the old primary took the lock back.

- id: postgresql-12.3
  link: https://jepsen.io/analyses/postgresql-12.3
  version: "12.3"
  cluster: postgresql
  scenario: {options: {release: "12.3"}, workload: {type: list_append, promise: serializable}}
  kinds: [G2]

- id: ZOOKEEPER-1675
  link: https://github.com/apache/zookeeper/pull/2069
  version: "3.8.0"
  cluster: zookeeper
  scenario:
    workload: {type: register, promise: linearizable, clients: [{to: each, options: {sync: true}}]}
  kinds: [stale]

- id: ZOOKEEPER-4394
  link: https://github.com/apache/zookeeper/pull/2152
  version: "3.8.0"
  cluster: zookeeper
  scenario: {workload: {type: register, promise: linearizable writes}}
  kinds: [log error Digests are not matching]
  note: Together with ZOOKEEPER-4712.

- id: etcd-20418
  link: https://github.com/etcd-io/etcd/issues/20418
  version: "3.4.23"
  cluster: etcd
  scenario: {workload: {type: register}}
  kinds: [stale]

- id: etcd-cloudflare
  link: https://blog.cloudflare.com/a-byzantine-failure-in-the-real-world/
  version: "3.4.23"
  cluster: etcd
  scenario: {workload: {type: register}, success_criteria: {longest_outage: 5s}}
  kinds: [outage]
  note: An outage is this bug only if two members were cut off from each other.

- id: etcd-14370
  link: https://github.com/etcd-io/etcd/issues/14370
  version: "3.4.16"
  cluster: etcd
  alone: true
  scenario: {options: {release: 3.4.16}, workload: {type: set}}
  kinds: [lost]
  certify: true

- id: etcd-10219
  link: https://github.com/etcd-io/etcd/pull/11888
  version: "3.4.7"
  cluster: etcd
  scenario: {options: {release: 3.4.7, snapshot_count: 1000}, workload: {type: set}} # or no episode has a snapshot
  kinds: [server down]
  certify: true

- id: etcd-21966
  link: https://github.com/etcd-io/etcd/issues/21966
  version: "3.4.7"
  cluster: etcd
  scenario: {options: {release: 3.4.7, snapshot_count: 1000}, workload: {type: set}}
  kinds: ['log error "level":"(panic|fatal)"']
  note: A panic is this bug only if it says "failed to find local ID".

- id: etcd-18089
  link: https://github.com/etcd-io/etcd/issues/18089
  version: "3.4.23"
  cluster: etcd
  scenario: {workload: {type: stream}}
  kinds: [skipped]
  note: A skipped event is this bug only if it is a delete at the revision of a compaction.

- id: etcd-15271
  link: https://github.com/etcd-io/etcd/issues/15271
  version: "3.4.23"
  cluster: etcd
  scenario: {options: {snapshot_count: 1000}, workload: {type: stream}} # or no episode has a snapshot
  kinds: [non-monotonic read]

- id: nats-stream-update
  link: findings.md#unexpected-findings
  version: "2.10.27"
  cluster: nats
  alone: true
  scenario: {options: {sync_interval: always}, workload: {type: set}} # or any power cut would lose messages
  kinds: [server down]
  certify: true

# Controls: they run for the whole budget, and each finding needs an explanation.
- id: control-etcd
  version: "3.4.23"
  cluster: etcd
  scenario: {options: {snapshot_count: 1000}, workload: {type: set}}

- id: control-etcd-alone
  version: "3.4.23"
  cluster: etcd
  alone: true
  scenario: {workload: {type: set}}

- id: control-nats-sync-always
  version: "2.10.27"
  cluster: nats
  scenario: {options: {sync_interval: always}, workload: {type: set}}

# Bugs that the search cannot reach, or cannot recognise.
- id: nats-7567
  link: https://github.com/nats-io/nats-server/issues/7567
  version: "2.10.27"
  needs: a check that tells it from nats-lazy-fsync, as both lose messages that were not synced

- id: nats-7545
  link: https://github.com/nats-io/nats-server/issues/7545
  version: "2.12.1"
  needs: another version, and an action that removes a peer

- id: etcd-11456
  link: https://github.com/etcd-io/etcd/issues/11456
  version: "3.4.3"
  needs: another version, and leases

- id: etcd-18667
  link: https://github.com/etcd-io/etcd/issues/18667
  version: "3.4.23"
  needs: transactions that read an old revision

- id: etcd-16596
  link: https://github.com/etcd-io/etcd/issues/16596
  version: "3.4.25"
  needs: torn writes, during the first start

- id: etcd-11689
  link: https://github.com/etcd-io/etcd/issues/11689
  version: "3.2.21"
  needs: two other versions, leases, and an action that upgrades

- id: ZOOKEEPER-4744
  link: https://issues.apache.org/jira/browse/ZOOKEEPER-4744
  version: "3.7.1"
  needs: torn writes

# Mistakes that operators have reported, rebuilt in sites/.

- id: weight-with-nopreempt
  link: https://github.com/acassen/keepalived/issues/2599
  version: Debian 12
  site: balancers
  kinds: [outage]
  note: A failed check only lowers the priority, and `nopreempt` forbids the takeover.

- id: not-enabled
  link: https://github.com/vmware-archive/photon-controller/issues/98
  version: Debian 12
  site: balancers
  kinds: [server down]
  note: HAProxy is started, but not enabled.

- id: advertisements-blocked
  link: https://github.com/acassen/keepalived/issues/205
  version: Debian 12
  site: balancers
  kinds: [two holders]
  note: The firewall lets no VRRP out.

- id: route-without-check
  link: https://github.com/pulibrary/princeton_ansible/issues/5326
  version: Debian 12
  site: backends
  kinds: [outage]
  note: One of two routes has no health check.

- id: requires-database
  link: https://github.com/svsticky/sadserver/issues/129
  version: Debian 12
  site: backends
  kinds: [server down, not restarted]
  note: The application stops with its database, and nothing starts it again.

- id: no-restart
  link: https://github.com/pulibrary/princeton_ansible/issues/5480
  version: Debian 12
  site: backends
  kinds: [not restarted]
  note: The unit has no restart policy.

- id: exits-with-database
  link: https://github.com/jvxis/brln-os-light/issues/27
  version: Debian 12
  site: backends
  kinds: [server down]
  note: The application exits with 0 when its database shuts down.

- id: gives-up-on-names
  link: https://github.com/mariadb-corporation/galera/issues/665
  version: Debian 12
  site: backends
  kinds: [server down, crashed]
  note: The application gives up if names do not resolve at its start.

- id: control-balancers
  version: Debian 12
  site: balancers

- id: control-backends
  version: Debian 12
  site: backends
