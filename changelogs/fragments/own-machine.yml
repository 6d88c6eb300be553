---
release_summary: A twin no longer depends on the controller, can come from your own image, and gives your playbooks the same inventory as at home.
major_changes:
  - "``image.from`` makes the hosts of a twin from an OCI image or a root archive; ``group_images`` does so for a group. Ubuntu and Rocky Linux are untested."
minor_changes:
  - A Molecule platform's ``image`` is the host's image. Its other keys for Docker get a warning instead of an error.
  - In a twin, writes to ``/sys`` for huge pages and other usual tuning succeed without effect, and are listed.
  - A twin's hosts run on as many processors as their limit needs, and get none of the controller's AppArmor profiles.
  - What a command writes as root into a user's project belongs to that user.
bugfixes:
  - Containers no longer swap on a controller with swap, where a service that outgrew its node was slowed down instead of killed.
  - On cgroup v2, an OOM kill also hits a unit that is idle or whose memory is mostly cache, and its main process first.
  - On cgroup v1, a restart after an OOM kill no longer passes ``restarts`` if the unit's policy covers only signals, as ``on-abort`` does.
  - A twin's hosts no longer inherit ``ip_forward`` and other settings of IPv4, so a gateway that does not persist them fails after a reboot.
  - Images no longer get a vendor's package source from the controller, nor the wrong release if its sources name ``stable``.
  - In a twin, the services of ``image.packages`` start at boot, and ``become_method=su`` works.
  - A link in a node's files can no longer lead a write of the testbed to the controller's files.
  - The metrics of a system without a client, such as a twin's, ended when the run began, so its report had no charts of CPU, memory and traffic.
  - On cgroup v1, an OOM kill could take longer than its fault while the node thrashed, and the kernel's second victim could be another service.
