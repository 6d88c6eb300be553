#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: last_up
short_description: Find out whether anything has changed since a node was last brought up (internal)
version_added: 0.4.0
description:
  - Compares the host's variables, the roles and the agent with those of the last C(testbed up).
  - Compares the node's boot, its active services, its packages, and the files in C(/etc), C(/opt) and
    C(/usr/local) with what that command left.
  - A node that cannot answer has changed. The record does not count as a change.
extends_documentation_fragment: foundation.testbed.node_module
options:
  record:
    description: The RV(inputs) of an earlier call, to record them with the node's present state.
    type: str
"""

EXAMPLES = r"""
- name: Compare the node with the last testbed up
  foundation.testbed.last_up:
    testbed_id: local
  register: testbed_last_up
"""

RETURN = r"""
inputs:
  description: The checksum of the host's variables, the roles and the agent.
  returned: success
  type: str
prepared:
  description: Whether nothing has changed.
  returned: success
  type: bool
deployed:
  description: Whether the node's systems are also healthy and self-contained, so that no role has to run.
  returned: success
  type: bool
"""
