---
minor_changes:
  - "``crash_point`` takes ``point: any``. It acts at whichever untried point comes first, restarts the server, and goes on."
  - A search tries many crash points in each episode without listing them first, and bisects them after a failure.
  - The sweep fails syncs and renames in its first round, and restarts the server after each error.
  - After crash points, the sweep repeats the interrupted action and kills the leader.
bugfixes:
  - "``openat2``, ``msync``, ``syncfs``, ``symlink``, ``mknod`` and changes of extended attributes gave no crash point."
  - A ``mkdir`` of an existing folder and an ``unlink`` of a missing file were listed as crash points.
  - Temporary file names and counters in base 36 gave hundreds of crash points. The earlier names still match.
  - A process whose first thread had ended was taken for dead.
