---
galaxy_info:
  role_name: foundation
  namespace: foundation
  author: Foundation Testbed contributors
  description: The system foundation on each node, with its client and its health checks
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
  platforms:
    - name: Debian
      versions: [bookworm]
  galaxy_tags: [testing, chaos, distributed]
dependencies: []
