---
minor_changes:
  - grid - all units that stay down for want of a restart policy are one finding, with one file of fixes. If a package turns restarts off on purpose, the finding has the ``may_stay_down`` line that accepts it.
bugfixes:
  - grid - a balancer that runs again and answers 503 no longer gets the finding that its floating address does not move. The finding leads to the units behind it.
  - grid - if a scheduled job or a playbook's task ends a service, reboots a host or begins an outage, the finding names that job or task, and logrotate's hook. It used to offer a restart policy, or name no place.
  - grid - the line ``log`` of a finding no longer quotes other units, or messages that a unit also logs at a good start.
  - grid - a certificate that is named like its host keeps its whole name, and no two findings have the same title.
  - grid - a fix can be tried with a reboot of a host that is slow to shut down, as with most containers.
