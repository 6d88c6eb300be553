---
major_changes:
  - >-
    ``testbed grid`` tries every cell of a twin, of attached hosts or of a Compose application, and stops. It holds a
    fault until the site serves again, repeats a cell near its limit at other moments, and takes ``--only`` and ``--resume``.
  - The copies of a twin boot from its deployed disks instead of running the playbooks, and there are as many as the machine carries.
minor_changes:
  - "``testbed down --keep`` keeps a twin's deployed state, and ``testbed up --kept`` starts from it."
  - A twin's reset replaces only the files that have changed, waits longer if ``longest_outage`` is long, and no longer follows each move of a floating address.
  - "``attach.long_faults`` lets the grid hold a fault on attached hosts for up to two minutes."
  - "``testbed new`` writes ``allow_outages: true`` for a twin, which allows full disks and cold starts."
  - Undecided cells are counted apart from untried ones, and have a colour of their own.
  - A failure that a starved machine has excused is repeated with the other labs idle. A campaign warns if the machine starves a single lab.
  - "``testbed open`` without a name opens the newest report, also that of a grid or a search."
bugfixes:
  - A cell says ``0 s`` only if no request failed, and an outage that began before its fault is no longer its cost.
  - An episode of a twin starts only from a site that serves.
  - A copy of a lab that cannot be reset is replaced, and one that cannot be removed no longer ends in a traceback.
  - The copies of a lab together stay within the kernel's limits on inotify instances and neighbours.
  - A failback that hits a request from the last 0.3 s before a heal no longer counts as an outage that the heal has cut short.
