---
minor_changes:
  - The fault ``process`` has the action ``stop``, which is ``systemctl stop`` and keeps the service down until the end.
bugfixes:
  - >-
    The grid's cell ``stopped`` uses that action, and so does ``systemctl stop`` in an experiment of the Chaos Toolkit. Both sent SIGTERM to
    all processes of the unit, which broke the orderly shutdown of a service such as Pacemaker.
  - "``testbed new`` no longer proposes ``runs_containers`` only because a handler could restart Docker."
  - >-
    A finding on requests that still fail explains the last outage, not an earlier and longer one. It names two holders of the floating address
    as the cause, if they had it throughout.
  - The grid's cell ``unchanged`` runs the playbooks twice, and now gives each run the whole time limit.
  - The copies of a twin's host are spread over the machine's processors. On two cores, all copies of a site with one host ran on the same core.
  - >-
    A reboot waits for a unit that systemd kills only after 90 s; it gave up after 30 s. The grid repeats such a reboot for long enough also on a single
    point of failure, where the cell stayed inconclusive. If the host then serves too late, the finding names the unit that was slow to stop.
  - A service with a socket, such as Docker, runs again after a fault at whose end it was still stopping. It stayed down, which gave a false finding.
  - The last lines of a server that stays down are in the order of their times. On a busy machine, earlier lines could hide the cause.
  - Unbound on a twin's host also resolves outside names if it has no forwarder.
  - The log lines that a verdict quotes for a unit that stays down are that unit's. They could be those of another unit on its host.
  - The grid repeats a failed cell and tries its fix also if a measuring run has failed for the same cause.
  - The trial of a container's restart policy no longer fails if the container is just exiting.
  - A reset that needs the playbooks first clears systemd's start limits. Its own tries could use them up, so that a fix was never tested.
  - The page of a grid is wider, so that a table's last column is not cut off. Its legend says what yellow means.
  - Each playbook loads less than half as much of the testbed's code with its inventory, and so starts sooner.
