---
minor_changes:
  - grid - all units that stay down for want of a restart policy are one finding, with one file of fixes. If a package turns restarts off on purpose, the finding has the ``may_stay_down`` line that accepts it.
