---
minor_changes:
  - "``testbed new --attach`` runs scenarios and the grid on hosts whose services already run. The testbed never deploys, resets or erases there
    (docs/attach.md)."
  - "The power switch ``ssh`` reboots an existing host with only its login."
  - "``fault_info`` returns ``attached``."
bugfixes:
  - "A reboot is proved by its new boot id, also if logins to the host hang while it is down."
  - "A unit that fails again and again in ``ExecStartPre`` no longer counts as running."
  - "With ``load.in``, the grid no longer cuts the load's own way to a floating address, which was reported as an outage."
  - "A search with a grid no longer passes before it has tried the faults under ``outage.also``."
