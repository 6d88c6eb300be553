---
minor_changes:
  - search - single faults, random plans and crash points take turns from the start. Actions and outages get a second step, and known causes are drawn less often.
  - search - a failure is confirmed at once, and certified when the search has looked around. A clear certificate stops after 6 runs, and 3 without each fault.
  - search - ``--fail-fast`` (``fail_fast``) stops at the first confirmed finding.
  - search - late or swapped faults no longer make an episode void while searching. Campaigns and findings have format 10.
  - search - shrinking waits only briefly for a server that stays down.
  - system.yml - ``accepted_failures`` names known failures that do not fail a search.
bugfixes:
  - search - a failure that a starved machine has excused is repeated and listed. It could be dropped.
