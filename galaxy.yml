---
namespace: foundation
name: testbed
version: 0.40.9
readme: README.md
authors:
  - Foundation Testbed maintainers
description: >-
  Creates a cluster, deploys a distributed system on it, breaks it on purpose under load,
  and checks the recorded history against the system's promises.
license_file: LICENSE
tags:
  - infrastructure
  - testing
  - chaos
  - distributed
dependencies: {}
repository: https://example.org/foundation/testbed
build_ignore:
  # Everything that starts with a dot, except .github and .gitlab-ci.yml, to which the manual links.
  - ".[!g]*"
  - ".g[!i]*"
  - .git
  - ".git[!hl]*"
  - "*.tar.gz"
  - Makefile
  - action.yml
  - ansible.cfg
  - bin
  - container
  - dist
  - examples/shop/findings
  - examples/shop/image.tar
  - examples/shop/runs
  - extensions
  - molecule
  - pyproject.toml
  - python
  - requirements/constraints.txt
  - requirements/dev.txt
  - runs
  - tests
  - changelogs/fragments
  - changelogs/config.yaml
  - changelogs/.plugin-cache.yaml
