#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: fault
short_description: Start or revert one fault on a node (internal)
version_added: 0.2.0
description:
  - Called on the node by the modules of all fault types. It needs the node's part of a plan; use the module
    of the fault type instead, such as M(foundation.testbed.partition).
  - The fault runs in its own transient systemd unit, which reverts it however the agent ends.
extends_documentation_fragment: foundation.testbed.node_module
options:
  type:
    description: Fault type.
    type: str
    required: true
  id:
    description:
      - Name of the fault on the node. A lower-case letter, then at most 20 lower-case letters, digits or
        hyphens; or the O(type).
    type: str
    required: true
  state:
    description: Whether the fault is active.
    type: str
    choices: [present, absent]
    default: present
  for_s:
    description: Seconds that it lasts. Required with O(state=present).
    type: float
  program:
    description: The node's part of the plan. Required with O(state=present).
    type: dict
  wait_s:
    description: Seconds to wait until the fault is in place.
    type: float
    default: 15
  by_provider:
    description:
      - The node's provider applies the fault, as with M(foundation.testbed.power). The node only reports
        whether it is allowed; nothing is changed.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Revert the fault named slow
  foundation.testbed.fault:
    testbed_id: local
    type: link
    id: slow
    state: absent
"""

RETURN = r"""
run:
  description: Name of the run that it belongs to; its ledger is in C(/var/lib/foundation-testbed/runs).
  returned: when it is present
  type: str
until:
  description: Time when it ends by itself, ISO 8601.
  returned: when it is present
  type: str
evidence:
  description: First evidence of the fault on the node.
  returned: when the fault was started
  type: dict
"""
