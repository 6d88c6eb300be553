---
minor_changes:
  - "``testbed new --attach`` runs scenarios and the grid on hosts whose services already run. The testbed never deploys, resets or erases there
    (docs/attach.md)."
  - "The power switch ``ssh`` reboots an existing host with only its login."
  - "``fault_info`` returns ``attached``."
bugfixes:
  - "A reboot is proved by its new boot id, also if logins to the host hang while it is down."
