---
bugfixes:
  - >-
    While a lab is down, commands such as ``testbed status`` no longer try to reach its addresses by this machine's default route.
