---
minor_changes:
  - At a terminal, ``search``, ``regress`` and ``reset`` ask before they erase data on existing hosts, and otherwise warn.
    The flag ``--yes``, the key ``baremetal.allow_erase`` or the variable ``testbed_allow_erase`` allows it.
  - Campaigns and findings have format 3. ``episodes.jsonl`` has each plan with named fields and real values.
    It states its format, as do findings and ``cpu.jsonl``, and ``campaign.json`` states the testbed's version.
  - A search of another release resumes with its findings. Its episodes do not count towards a pass.
security_fixes:
  - The command ``testbed merge`` follows no link in a shard, renders all pages again, and checks every text and number that it takes from one.
  - A finding has a variable ``testbed_secret_*`` in place of a password or token among its client options. Set it before you run the finding.
