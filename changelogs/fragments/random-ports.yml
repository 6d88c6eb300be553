---
bugfixes:
  - On a host that lowers ``net.ipv4.ip_local_port_range``, a port that the kernel has drawn no longer has to come back after a fault or a reset. Fixed ports in that range still must.
