---
minor_changes:
  - >-
    At a terminal, ``testbed up`` asks before it refuses a download of a twin, and writes a yes into ``twin.downloads``. A module
    that fails while a host is being opened runs again.
  - >-
    ``testbed new`` proposes the usual package sources with the hosts that they redirect to, and the registry that an image names.
bugfixes:
  - >-
    ``testbed new`` and ``testbed up`` no longer advise opening a host of the inventory, or an ACME, chat, DNS or cloud API. They
    name a variable or a stand-in instead.
  - >-
    A name under ``twin.downloads`` stays closed if it is a CNAME of a host of the inventory.
