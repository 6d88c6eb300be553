---
minor_changes:
  - Pages fold a traceback of Python, Java, Node, Go or Ruby into one row, with the exception and the application's own frame.
  - The story of a failure shows the log lines that first appear after a fault, at any level and from every node.
  - "A search calls the finding of a named check ``violated: NAME``. The names of files and test cases stay."
  - The rows of a violated query are a table in the terminal, in ``summary.md`` and on the pages.
  - The page of a search folds the pairs of faults away.
  - "``--build`` shows the output of each build."
bugfixes:
  - Without a terminal, ``testbed up`` was silent during a long task, and for the rest of a step that had printed anything.
  - Reports showed a job that had finished as ``up``.
  - A log line that named the failure's key could move ahead of other lines with the same time.
