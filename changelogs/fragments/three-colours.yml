---
breaking_changes:
  - >-
    On a site or a Compose application, a unit that stays down after a crash fails the run, also without ``restarts: true``.
    A list or ``false`` under ``restarts`` has no effect there. Give the unit a restart policy, or name it under ``may_stay_down``.
  - >-
    ``longest_outage`` holds for every fault on one host, such as a full disk, a cut from the peers or a boot without network,
    and for the renewal of certificates. Fix what the grid shows, or list the tier under ``outage.exempt``.
  - >-
    Without ``longest_outage``, a site or a Compose application fails if an outage outlasts a fault of two minutes.
    A tier of one host, and a site after a cold start, must serve again within two minutes.
  - >-
    ``testbed run`` inherits the ``longest_outage`` of ``system.yml`` for faults on one host, and so does each episode of a search.
    To allow more in one scenario, write ``outage: {longest: 30s}``.
  - >-
    A run of a URL without any fault fails if over 1 % of the requests do. To allow more, set ``error_rate`` in its ``success_criteria``.
  - >-
    The ``junit.xml`` of a grid has a test case for each cell, instead of one for each finding. A failed case has the text of its findings.
  - >-
    A grid in which no fault could be judged ends with the status 11.
major_changes:
  - >-
    A cell of the grid has passed, has failed, or was not checked, with the reason. The last line counts all three.
    An accepted failure, and an exempt outage over the limit, are not checked.
bugfixes:
  - A cell writes for longer than ``longest_loss`` before its fault. That limit used to excuse the loss of all its writes.
minor_changes:
  - A unit that no request reaches shows its own return instead of an outage of 0 s.
  - A finding says so if ``longest_outage`` is still the one that ``testbed new`` has guessed.
