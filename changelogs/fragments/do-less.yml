---
minor_changes:
  - >-
    A cell whose crash the site has repaired ends 15 s later, and no longer waits for the planned end of its fault.
  - >-
    A grid adds a copy of a twin only while its labs hardly wait for each other, and switches idle copies off.
  - >-
    An outage of less than 1 s at the end of a fault is repeated with a fault of three times the length, not of 2 min.
  - >-
    Of several cells that fail for one named cause, other than by an outage, only the first is repeated.
bugfixes:
  - >-
    After a stopped grid, ``testbed run`` does the reset that is due. Only ``testbed up`` and ``testbed grid`` did.
  - >-
    A unit that only the twin's seal keeps from starting no longer fails the cells that reboot its host. They are not checked.
  - >-
    A site that still has not recovered after a second wait is a finding, even on a starved machine. That wait counts the time
    since the first one.
  - >-
    A reset waits up to 20 s for a process of the controller that walks through a host's files. It failed with "target is busy".
