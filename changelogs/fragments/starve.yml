---
minor_changes:
  - >-
    With containers, a failure is ``unknown`` only if the lab waited long enough for a CPU or the disk during
    that failure. Other work on the machine no longer excuses it by itself. ``results.json`` has the share of
    waiting as ``machine.waited``. Earlier runs keep their verdicts.
  - A starved machine no longer excuses a unit that nothing will start. It now excuses one that systemd has timed out.
