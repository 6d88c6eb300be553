#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: install_packages
short_description: Install Python packages of this collection on a node, as one file (internal)
description:
  - Packs modules and packages into a zip file and copies it to the node. Python imports from it if it is in
    E(PYTHONPATH).
  - The same sources produce the same file, so an up-to-date file is not changed. Files removed from the
    sources are missing from the next zip.
version_added: 0.2.0
author: Foundation Testbed contributors (@foundation)
attributes:
  check_mode:
    description: Reports whether the node's file would be replaced.
    support: full
  diff_mode:
    description: Same as M(ansible.builtin.copy) for a binary file.
    support: partial
options:
  dest:
    description: Path of the zip on the node; its folder must exist.
    type: path
    required: true
  sources:
    description: Modules and packages to pack.
    type: list
    elements: dict
    required: true
    suboptions:
      src:
        description: Absolute path of a module or a package folder on the controller.
        type: path
        required: true
      name:
        description: Name in the zip; by default the source's name.
        type: str
"""

EXAMPLES = r"""
- name: Install the service
  foundation.testbed.install_packages:
    dest: /opt/foundation/foundation.zip
    sources:
      - src: "{{ role_path }}/files/foundation_service"
      - src: "{{ role_path }}/../etcd/files/client_errors.py"
        name: etcd_errors.py
"""

RETURN = r"""
dest:
  description: Path of the zip on the node.
  returned: success
  type: str
  sample: /opt/foundation/foundation.zip
checksum:
  description: SHA-1 checksum of the zip.
  returned: success
  type: str
"""
