#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: oci_container
short_description: Install the container that a node runs (internal)
version_added: 0.7.0
description:
  - Installs the image, the units and the copies of bind mounts. A container that differs is erased.
  - The steps of the system's reset then create and start it.
extends_documentation_fragment: foundation.testbed.node_module
options:
  system:
    description: A system with C(container) or C(compose) in its C(system.yml).
    type: str
    required: true
"""

EXAMPLES = r"""
- name: Install the container
  foundation.testbed.oci_container:
    testbed_id: local
    system: shop
"""

RETURN = r"""
wait:
  description: The command that waits until the container is healthy.
  returned: success
  type: str
"""
