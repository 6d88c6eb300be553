---
minor_changes:
  - testbed search - two bugs that break the same check give two findings, if they need faults of different types or on different services or tiers.
