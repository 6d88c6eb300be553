---
# Collections that this one needs beside ansible.builtin, which is part of ansible-core 2.22, and itself.
#
# The PyPI package `ansible`, pinned to 12.3.0 in requirements/vm.txt, brings them: `bin/setup vm` supplies them without any
# access to Galaxy. Pins of Python packages are in requirements/.
collections:
  # the provider vm
  - name: community.libvirt
    version: 2.0.0
