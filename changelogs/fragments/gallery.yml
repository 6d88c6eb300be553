---
major_changes:
  - The gallery has Redis with Sentinel, Patroni, PostgreSQL, RabbitMQ, NATS, Galera and ZooKeeper, with certified findings
    (``docs/findings.md``, ``make gallery``, ``testbed new NAME --from SYSTEM``).
minor_changes:
  - Ready-made clients take ``tls``, secrets from Ansible variables, and a ``pattern`` for answers; ``http`` takes a ``login``.
  - A client of the type ``program`` can be written in any language.
  - "Scenarios have ``expect``, and clients with ``to: leader``."
  - "``system.yml`` has ``client_files``, ``client_variables``, ``send_to``, and options of the type ``word``."
  - "``testbed try`` takes a URL, and recognises a TLS port."
  - The agent has only the clients and workloads that the cluster's systems use.
bugfixes:
  - With ``lose_unsynced``, several containers lose their power together; they lost it one after the other.
  - A search shrinks its gravest finding first, unless that one is rare.
