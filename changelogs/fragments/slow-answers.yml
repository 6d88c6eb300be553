---
bugfixes:
  - With the planted bug ``slow_answers``, mabeam passes its health check, so that the run starts.
