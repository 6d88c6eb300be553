---
minor_changes:
  - A grid confirms a failure with one repeat if that has the same named cause.
