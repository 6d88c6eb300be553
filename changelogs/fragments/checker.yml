---
minor_changes:
  - linearizable-register - keys with unique values are decided without a search, also in long runs and at high rates.
  - scenarios - the default number of keys grows with the rate (docs/scenarios.md).
  - report - a failure starts with the first impossible answer, the faults and the nodes' log lines of that time.
bugfixes:
  - data_consistency - keys that a checker gave up on no longer count as inconsistent.
  - A violation is no longer lost because explaining it took too long.
