---
release_summary: Corrections to the search and to faults.
bugfixes:
  - A slow ``disk`` is no longer refused because a busy machine has delayed one series of test writes. The message names the true limit.
