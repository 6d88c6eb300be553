---
title: a bug in serializable
setting: serializable
fault: none
promised: >-
  At serializable, transactions behave as if they ran one after the other.
happened: >-
  Version 12.3 committed cycles of transactions that no order explains (G2-item). Jepsen reported this bug in 2020.
instead: >-
  Upgrade.
controls:
  postgresql_13_2: version 13.2
needs: micromamba
