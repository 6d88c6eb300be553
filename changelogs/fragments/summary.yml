---
release_summary: Attach to running hosts, run playbooks under load, judge by your own tests, and test failovers with Molecule.
