---
release_summary: The grid speaks an operator's words, and ``make grid`` shows it on the example site.
minor_changes:
  - "``make grid`` deploys the example site with its four mistakes, prints its grid, and removes the twin."
  - Cells have *passed*, have *failed* or are *inconclusive*, and a void run is *inconclusive*. The files keep their fields and values.
  - A failed cell says what has failed, such as ``outage 7.3 s``, and a legend explains the marks of each grid.
  - The title of a finding is a sentence. Its line ``kind`` has the name for ``accepted_failures``; the names of files and of JUnit's cases stay.
  - Each cell in ``campaign.json`` has an ``id`` with its tier, unit, program, role and fault. Grids are compared by that record, also with baselines of earlier releases.
deprecated_features:
  - In ``testbed grid --only``, ``broken`` is now ``failed``, ``round`` is ``rolling partition``, and ``bad boot`` is ``boot without network``. The old names still work, with a warning.
bugfixes:
  - "``testbed grid --only broken,ROW`` passed without trying any fault if no failed cell was in that row, and the failed cells had roles. It is now refused, as for other rows."
