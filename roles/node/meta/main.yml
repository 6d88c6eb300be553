---
galaxy_info:
  role_name: node
  namespace: foundation
  author: Foundation Testbed contributors
  description: The enrolment marker, the agent and the exporter of every node
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
  platforms:
    - name: Debian
      versions: [bookworm]
  galaxy_tags: [testing, chaos, distributed]
dependencies: []
