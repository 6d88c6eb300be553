#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

# Written by `make docs` from plugins/module_utils/faults/power.py.

from __future__ import annotations

DOCUMENTATION = r"""
module: power
short_description: Cut the power of a node, or reboot it
description:
  - Applied by the node's provider; docs/reference/providers.md lists what each can do. The node
    is on again at the end, even if the controller dies.
  - C(crash) cuts the power and switches it on again at once. C(off) cuts it at the start and switches
    it on at the end. C(reboot) shuts the node down and boots it, like C(systemctl reboot).
  - C(panic) is refused on containers, which share the host's kernel.
extends_documentation_fragment:
  - foundation.testbed.fault_module
  - foundation.testbed.fault_module.max_down
options:
  action:
    description:
      - What happens to the node.
      - Required with O(state=present).
    type: str
    choices:
      - crash
      - reboot
      - 'off'
      - panic
  lose_unsynced:
    description:
      - 'Only for C(crash) and C(off): data that was not fsynced must be lost.'
    type: bool
    default: false
  sync_first:
    description:
      - Sync the disk before the run even right after a reset; other runs always do.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: 'Node: crash'
  foundation.testbed.power:
    for: 30s
    action: crash

- name: 'Node: reboot'
  foundation.testbed.power:
    for: 30s
    action: reboot

- name: 'Node: off'
  foundation.testbed.power:
    for: 20s
    action: 'off'

- name: 'Node: a power cut that loses un-fsynced writes'
  foundation.testbed.power:
    for: 30s
    action: crash
    lose_unsynced: true

# ansible n1 -i INVENTORY -m foundation.testbed.power -a 'for=30s action=crash'
# ansible n1 -i INVENTORY -m foundation.testbed.power -a 'state=absent'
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
