---
minor_changes:
  - power - ``sync_first`` saves what the servers left unsynced at their start, so that a cut loses only the writes of its run.
bugfixes:
  - >-
    search - a system that loses the files of its first start in a power cut no longer hides its loss of acknowledged writes, and
    a power cut within a chain is repeated as it ran.
  - search - the runs that only choose between plans also give up early on a server that stays down after an outage.
  - search - the time that is kept for a certificate includes the waits of its failing runs.
  - clients - a ``password`` without a value is empty, and no longer the text ``None``.
