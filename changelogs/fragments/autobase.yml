---
minor_changes:
  - When a twin's playbooks fail, ``testbed up`` shows the last log lines of the failed and restarting units on the failed hosts.
  - If a unit of a twin fails because of this machine's limit on open files, locked memory or processes, or because it writes to ``/sys``, ``testbed up`` says so.
  - After a failed or interrupted ``testbed up`` of a twin, the next one warns that Ansible has forgotten its pending handlers, and names them.
