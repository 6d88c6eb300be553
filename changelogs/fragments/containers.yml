---
major_changes:
  - >-
    With ``twin.runs_containers``, a twin's hosts run Docker and Podman. ``testbed new`` proposes the key.
  - >-
    Each container on a twin's or an attached host is a unit, such as ``shop-api.docker``, with its own row, log, causes and fixes.
bugfixes:
  - >-
    A partition also cuts the packets that a host passes on, as to its containers or as a balancer. Behind a router, it missed them.
  - >-
    A fault on a service that calls ``docker run`` also hits the container, and an OOM kill of a Quadlet no longer hits only ``conmon``.
  - >-
    A ``call`` fault sees the calls of containers. A fault that cannot reach a container, such as ``name_service``, is refused.
  - >-
    A twin's playbooks can enable ``fstrim.timer`` and the timers of apt, which were masked.
  - >-
    A finding's ``where`` leaves out a task that only writes a file named after another unit.
