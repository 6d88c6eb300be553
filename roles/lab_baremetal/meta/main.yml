---
galaxy_info:
  role_name: lab_baremetal
  namespace: foundation
  author: Foundation Testbed contributors
  description: Bare-metal hosts of a testbed, restored when they are released
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
  platforms:
    - name: Debian
      versions: [bookworm]
  galaxy_tags: [testing, chaos, distributed]
dependencies: []
