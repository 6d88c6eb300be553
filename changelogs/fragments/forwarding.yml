---
bugfixes:
  - The map shows hosts that forward requests in the kernel, as IPVS and DNAT do. The grid counts such a balancer as reached, and ``testbed up`` proposes its floating address instead of a backend.
  - Behind direct routing, the map no longer names the backends as holders of the floating address.
