---
galaxy_info:
  role_name: lab_vm
  namespace: foundation
  author: Foundation Testbed contributors
  description: Nodes of a lab of virtual machines on the hypervisor
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
  platforms:
    - name: Debian
      versions: [bookworm]
  galaxy_tags: [testing, chaos, distributed]
dependencies: []
