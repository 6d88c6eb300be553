---
galaxy_info:
  role_name: lab_container
  namespace: foundation
  author: Foundation Testbed contributors
  description: Nodes of a lab of system containers on this machine
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
  platforms:
    - name: Debian
      versions: [bookworm]
  galaxy_tags: [testing, chaos, distributed]
dependencies: []
