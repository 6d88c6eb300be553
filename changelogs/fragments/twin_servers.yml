---
minor_changes:
  - The hosts of a twin have the usual tools of a Debian server, and their facts give their own memory and processors.
  - In a twin's containers, ``sysctl`` succeeds without touching the controller. Settings without effect are listed by
    ``testbed up`` and with every verdict, and a task that needs its own kernel fails with the advice to use VMs.
  - partition, link - in a twin, a peer whose firewall dropped pings before the fault need not answer them after it.
