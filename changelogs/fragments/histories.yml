---
minor_changes:
  - "``testbed check`` reads JSON, UTF-16, zstd, xz and bzip2, logs with any preamble and errors, and whole ``store`` folders."
  - It checks counters with any amounts, Maelstrom's ``g-counter``, ``pn-counter``, ``g-set`` and ``broadcast``, and transactions on registers.
  - Its new options are ``--initial``, ``--total``, ``--accounts``, ``--negative-balances``, ``--rename`` and ``--order-by``. It prints what it skipped and assumed.
  - Large histories are checked at least three times faster, and transactions need less than half the memory.
  - The new workload ``rw_register`` runs transactions on systems that cannot append.
  - The controller needs ``backports.zstd`` before Python 3.14.
bugfixes:
  - A history in which no answer could have shown a violation is ``unknown``.
  - Events of a process with a name are no longer dropped, and the last line of a log is not trusted if it may be cut off.
  - A history whose times contradict the order of its lines is refused, unless ``--order-by`` is given. Invocations may go back by any time.
  - Values of histories are compared as in Clojure, so ``true`` is not 1. Vectors and maps no longer crash checks.
  - A failed ``cas`` in a log says nothing about the register, unless its error is a mismatch.
  - A lock stays with its thread after ``:info``, and nil is a missing key in ``key_value``.
  - A bank's total is that of the first read, not the most frequent one. Empty reads, nil balances and unknown accounts fail.
