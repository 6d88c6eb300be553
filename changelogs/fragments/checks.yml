---
bugfixes:
  - For ``testbed check``, a transaction that completes with other steps, keys or written values than its invocation makes the verdict ``unknown``.
  - The time limits of checks count CPU time, so a busy machine does not make a correct history ``unknown``.
