---
major_changes:
  - A system can be a container image or a Compose file (``docs/images.md``, ``testbed new NAME --compose compose.yaml``).
minor_changes:
  - minikv's members can be given by host name.
