---
release_summary: A correction to slow disks.
bugfixes:
  - A slow ``disk`` is no longer refused because a busy machine has delayed one series of test writes. The message names the true limit.
