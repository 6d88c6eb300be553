---
# The only reasons for which `make test` and `make test-all` let a test skip: the start of each, by file.
# `make link-backends` has a kernel with netem. Elsewhere, the same tests run with NFQUEUE.
tests/integration/faults/test_fault_link.py: this kernel has no netem
tests/integration/twin/test_cuts.py: this kernel has no netem
# bin/setup installs no builder of images, as it might conflict with the developer's.
tests/integration/labs/test_compose_as_it_is.py: needs Docker, Podman or Buildah
tests/integration/labs/test_in_container.py: needs Docker or Podman
# The test would stop the developer's own libvirt.
tests/integration/machines/test_libvirt.py: libvirt is already running
# The histories belong to other projects, and no package has them.
tests/unit/checkers/test_checker_public.py: no public histories
# The tracer supports only some processors.
tests/unit/faults/test_ptrace.py: needs ptrace
