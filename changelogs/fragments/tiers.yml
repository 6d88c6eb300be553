---
minor_changes:
  - "system.yml - ``units`` may be a mapping of tiers, such as ``{lb: [haproxy, keepalived], web: [nginx]}``. Each node
    then has only its own units, and a search treats the tiers like the services of an application."
  - cluster.yml - nodes have ``groups``. Groups, tiers and Compose services can be named wherever nodes can, also as
    peers and as the sides of a partition.
  - A command load to a twin's floating address, or to a second address of a node, counts as load on the system.
bugfixes:
  - A system without a client is no longer unhealthy because ``units`` names an alias or leaves out ``.service``.
  - The ``unit`` of a fault may leave out ``.service`` even if its name has a dot, such as ``php8.2-fpm``.
