---
galaxy_info:
  role_name: network
  namespace: foundation
  author: Foundation Testbed contributors
  description: The topology of a testbed
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
  platforms:
    - name: Debian
      versions: [bookworm]
  galaxy_tags: [testing, chaos, distributed]
dependencies: []
