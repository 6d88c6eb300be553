#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

# Written by `make docs` from plugins/module_utils/faults/action.py.

from __future__ import annotations

DOCUMENTATION = r"""
module: action
short_description: Run an operator's action that the system declares
description:
  - Runs one of the C(actions) in the system's system.yml, such as a snapshot or a restart.
  - At the end, a command that still runs is killed, the action's C(undo) runs, and the services
    that it has stopped are started.
extends_documentation_fragment:
  - foundation.testbed.fault_module
  - foundation.testbed.fault_module.max_down
options:
  name:
    description:
      - One of the C(actions) in C(system.yml).
      - Required with O(state=present).
    type: str
  twice:
    description:
      - 'Only for a playbook: runs it a second time if it has changed something. Default: C(false).'
    type: bool
  unit:
    description:
      - 'Only for C(rehearse_alerts): the services that break down. Default: all of the nodes''.'
    type: list
    elements: str
"""

EXAMPLES = r"""
- name: 'Action: what an operator does'
  foundation.testbed.action:
    for: 30s
    name: defragment

# ansible n1 -i INVENTORY -m foundation.testbed.action -a 'for=30s name=defragment'
# ansible n1 -i INVENTORY -m foundation.testbed.action -a 'state=absent'
"""

RETURN = r"""
run:
  description: Name of the run that the fault belongs to.
  returned: when the host takes part
  type: str
until:
  description: Time when it ends by itself, ISO 8601.
  returned: when the host takes part
  type: str
evidence:
  description: First evidence of the fault, with C(present), C(effective) and measurements.
  returned: when the fault was started
  type: dict
"""
