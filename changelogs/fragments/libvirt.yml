---
bugfixes:
  - On a machine without systemd, starting virtual machines no longer keeps another lab's containers from booting after a disk fault or a power cut.
  - The provider ``vm`` reports a missing ``community.libvirt`` before it changes anything, and says how to install it.
