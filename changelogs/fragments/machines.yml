---
bugfixes:
  - Images can be built on Debian's cloud images, whose package sources name a list of mirrors with ``mirror+file:``.
  - Nodes can be created inside a privileged Docker container on cgroup v2, such as the devcontainer and the GitLab job. The container's
    processes are moved to the control group ``/sys/fs/cgroup/init``.
  - The provider ``vm`` works on Debian 13.
  - On Debian 13, a container starts again after a power cut or ``destroy``, and ``destroy`` leaves no mount below ``/run/systemd/nspawn``.
