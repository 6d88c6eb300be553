#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: healthy
short_description: Wait until a node's own system is healthy
version_added: 0.1.0
description:
  - Checks the system through its adapter until it is healthy, and fails with the reported reason if it does
    not become healthy in time.
  - Nothing is changed.
extends_documentation_fragment: foundation.testbed.node_module
options:
  system:
    description: System under test on this node.
    type: str
    required: true
  timeout_s:
    description: Seconds to wait.
    type: float
    default: 60
"""

EXAMPLES = r"""
- name: Wait for the member
  foundation.testbed.healthy:
    testbed_id: local
    system: etcd
"""

RETURN = r"""
health:
  description: Health reported by the system.
  returned: success
  type: dict
"""
