---
minor_changes:
  - link - the peers may be behind several network devices.
  - partition - with ``shape`` set to ``alone`` and ``clients`` to ``cut``, a host of a twin also loses its router, and no
    longer answers ARP for a floating address.
bugfixes:
  - Partitions and link faults cover a peer with all its addresses. Second addresses, floating addresses, IPv6 and some
    multicast used to pass. What a node cannot cover is listed under ``stays_open`` in its evidence, and in a note.
