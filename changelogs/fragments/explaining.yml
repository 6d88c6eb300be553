---
release_summary: A finding explains itself, and ``testbed regress`` compares a system before and after a change.
minor_changes:
  - The page of a failure follows it step by step, with requests, answers, faults, roles and the log lines that name its key or value.
  - The page of a finding lists the log lines that best separate its failing runs from passing ones.
  - The headline of a finding names only needed faults. That of a single run says "during", and lists all that were active.
  - "``testbed logs --merged`` and the report show faults, roles, operations and all logs on one timeline."
  - "``testbed regress --before --after`` compares two sets of options in alternating runs, with Fisher's exact test."
bugfixes:
  - A search of an application took the probes of its own faults for connections between services.
  - "``testbed merge`` left out ``checks.jsonl``."
  - A search made more copies of a large lab than the machine could carry, and then missed failures in starved episodes.
