---
galaxy_info:
  role_name: service
  namespace: foundation
  author: Foundation Testbed contributors
  description: Run one of the testbed's own services as a systemd unit
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
  platforms:
    - name: Debian
      versions: [bookworm]
  galaxy_tags: [testing, chaos, distributed]
dependencies: []
