---
release_summary: A crash gives no process the time to shut down cleanly, and findings explain the outage that was measured.
minor_changes:
  - "``testbed grid --only`` takes the row of one program, such as ``db/patroni: only postgres``."
  - Among equal web servers, the first ``testbed up`` proposes the one on port 80 or 443 as the load.
  - The final read of many keys sends up to 64 requests at once, instead of 8.
bugfixes:
  - A ``kill`` stops all of its processes before it kills any. On a busy machine, a child could notice its parent's death and shut down cleanly, so that a crashed keepalived gave up its address.
  - A grid explains an outage by the run that held the fault. It could say that a site does not serve again, although it did so later.
  - A grid repeats two holders of an address with a longer fault if they lasted until the heal. Such a cell often broke only once.
  - Copies of a twin work after ``up --kept`` although an earlier release has deployed the kept state.
  - The map names the program that has a connection, instead of any program of its unit.
  - A run no longer says ``none`` of an outage that went on after the heal.
