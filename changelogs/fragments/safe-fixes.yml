---
bugfixes:
  - The grid no longer offers a restart policy for ``postgresql@``, ``corosync``, ``pacemaker``, or any unit whose package turns restarts off on purpose. The finding says why. If you have adopted such a fix, remove its drop-in.
  - A fix no longer lowers ``RestartSec``. It comes with a warning if it overrides a setting of the unit's package, or lifts the start limit.
  - The tasks of a fix fail on a host where the unit has another name. They used to succeed without any effect.
