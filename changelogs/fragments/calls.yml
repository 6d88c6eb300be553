---
release_summary: >-
  A search breaks each call between the services of an application. Compose services can share volumes, and one line checks
  that everything acknowledged is there exactly once.
minor_changes:
  - The fault ``call`` loses, delays or resets one call between two unmodified services, or kills its caller.
  - A search of an application lists its calls, and shows them in the grid. ``search.calls`` sets their share of the time.
  - A search goes on beside a failure whose runs take minutes, and bisects crash points with shorter episodes.
  - Campaigns and findings have format 11.
bugfixes:
  - An entry of ``accepted_failures`` no longer hides another failure of a server in the same episode.
