---
breaking_changes:
  - If the successful answers of an HTTP load without ``contains`` clearly change under a fault, a grid's cell is now inconclusive, and a run that judges ``longest_outage`` is ``unknown``. An error page with status 200 used to pass as "0 s". Add ``contains`` to the load. Other runs still pass with a note.
minor_changes:
  - The first ``testbed up`` proposes a ``contains`` for an HTTP load, from text that all healthy answers share.
  - Answers that change under a fault are also shown if the load has ``contains``. A counter or a page that grows gradually no longer counts as such a change.
  - "``testbed up`` and the grid name the units of the playbooks that had already failed after the deployment."
  - The line ``where`` of a finding names the likeliest task first.
bugfixes:
  - A finding names a cause only if that lasted as long as the outage. Otherwise it quotes the log of the last unit on the request path that has failed. A balancer that was back after seconds was blamed on its floating address.
