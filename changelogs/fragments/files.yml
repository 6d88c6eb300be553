---
minor_changes:
  - Compose - services on container nodes can share a volume or an empty folder. For other providers, the error prints an override.
  - Compose - ``service:NAME`` is a build context, and a service with ``build`` and ``image`` is pulled if it is not built.
  - Compose - empty values, a private ``ipc`` and secrets from empty variables are accepted.
  - system.yml - ``compose.setup_complete`` names the services whose ``setup_complete`` a reset waits for.
  - system.yml - an SQL check takes a ``port``.
  - "``pip install ./python`` installs only the pytest fixture, without dependencies."
  - "``/etc/apt/foundation-testbed.list`` names the mirror of Debian for the nodes' images."
bugfixes:
  - An unquoted comma in a query or a command between braces gave an error that did not say to quote it.
  - An SQL check took the login from another database's variables, and ignored Bitnami's, ``PGUSER``, ``PGDATABASE`` and a random root password.
  - On Ubuntu, the testbed asked for a package of Compose that does not work, hid its error, and needed ``gpg``.
  - The GitHub Action lost the job's variables with sudo-rs.
  - The rule for Docker's firewall did not cover the further labs of a search.
  - Ad hoc faults ignored ``ansible_ssh_host``.
