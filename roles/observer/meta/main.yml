---
galaxy_info:
  role_name: observer
  namespace: foundation
  author: Foundation Testbed contributors
  description: A host that generates the load of a testbed
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
  platforms:
    - name: Debian
      versions: [bookworm]
  galaxy_tags: [testing, chaos, distributed]
dependencies: []
