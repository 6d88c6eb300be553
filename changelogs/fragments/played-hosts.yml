---
minor_changes:
  - >-
    ``testbed new`` proposes only the hosts that the plays, ``--limit`` and ``delegate_to`` reach. Templates still see the rest of
    the inventory, through the new key ``twin.other_hosts``.
  - >-
    ``testbed up`` names each host of the inventory that the twin lacks, if a failed task needs it or a service calls it.
  - >-
    A twin can have 64 networks instead of 8.
bugfixes:
  - >-
    ``testbed new`` no longer joins public addresses into wide networks, which closed listed downloads or made it refuse its own
    proposal.
  - >-
    ``testbed new`` no longer takes a cloud's managed databases and balancers for hosts, or advises ``--hosts-per-group 2`` after
    it was given.
