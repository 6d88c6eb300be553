---
minor_changes:
  - The new fault type ``interface`` takes a host's network interfaces down, so that the host itself sees its link fail.
    It works in twins, and on hosts that the controller reaches through another interface.
