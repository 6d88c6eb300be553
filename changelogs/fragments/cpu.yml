---
minor_changes:
  - The agents, a URL load and the controller take less CPU time during an episode, after a boot and in an idle lab.
bugfixes:
  - >-
    A ``process`` fault with ``restart``, or ``terminate`` and ``hold``, is proved while systemd is still stopping the service.
    The run waits up to 95 s for the stop, and a note says when the service ran again.
  - A busy host no longer misses a rare connection to another node.
