---
minor_changes:
  - Large logs cost several times less CPU time to judge, to put on a page, and to print with ``testbed logs --merged``.
  - The ``system.yml`` that ``testbed new --compose --load`` writes has ``log_errors`` for bugs in Go programs and for crashed workers.
bugfixes:
  - A node no longer holds its journal in memory to collect it. A journal of 260 MB had killed the collector.
  - >-
    ``log_errors`` is ``unknown`` if journald has rotated lines of the run away, has dropped some at its rate limit,
    or has lost them in a reboot because it keeps them only in memory.
  - >-
    ``log_errors`` now sees lines with control characters or invalid UTF-8, lines from the time when a fault had set the
    clock back, and the lines of a unit that ``units`` names by an alias. It no longer matches the checksum line of a log.
  - A Go program that exits with status 2 after SIGSEGV or a similar signal has crashed by that signal.
  - The crash of a unit with ``ExecStart=-``, such as Debian's ``postgresql@.service``, is no longer taken for a clean exit.
  - The first process of a container now dies of its segfault while a crash point traces it.
  - Control characters of a node no longer reach the page's table of the ledger.
