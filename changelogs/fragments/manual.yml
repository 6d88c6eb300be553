---
minor_changes:
  - "``make search`` and ``make shop`` explain the statuses 10 and 11, which make reports as errors."
  - The manual starts with tasks. The rules of a search have moved to ``docs/search-reference.md``.
