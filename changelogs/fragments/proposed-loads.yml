---
minor_changes:
  - The load that ``testbed up`` proposes gets a lower ``rate`` if its page takes over 20 ms.
bugfixes:
  - If a balancer answered 502, 503 or 504, ``testbed up`` proposed one of its backends as the load, so the grid
    missed that the site was down. It now names the balancer's page. Check the ``load`` of a twin with a balancer.
  - A grid or a search ends once the playbooks have failed in two labs in a row, instead of trying five.
  - In ``testbed diff``, a server that fails for every path is no further problem for its unknown paths.
  - On cgroup v1, an OOM kill gave up after 10 s, in which a slow machine cannot fill a node's memory. It now
    tries for as long as the fault lasts.
  - The restart of a container was sometimes not proved, if it ended just while the agent looked.
