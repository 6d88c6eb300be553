---
galaxy_info:
  role_name: minikv
  namespace: foundation
  author: Foundation Testbed contributors
  description: A small Raft key-value store with switchable bugs
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
  platforms:
    - name: Debian
      versions: [bookworm]
  galaxy_tags: [testing, chaos, distributed]
dependencies: []
