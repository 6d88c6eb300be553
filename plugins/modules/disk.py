#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

# Written by `make docs` from plugins/module_utils/faults/disk.py.

from __future__ import annotations

DOCUMENTATION = r"""
module: disk
short_description: Make a node's own disk slow, or make it fail
description:
  - Applied by the node's provider, on the machine that runs the nodes. The disk is restored at the
    end, even if the controller dies.
  - Needs nodes of the container provider with their own disk (resource limit C(disk)), and root
    on the machine that runs them.
extends_documentation_fragment:
  - foundation.testbed.fault_module
  - foundation.testbed.fault_module.max_down
options:
  action:
    description:
      - Whether the disk is slow or returns errors.
      - Required with O(state=present).
    type: str
    choices:
      - slow
      - fail
  iops:
    description:
      - The reads per second, and the writes per second, that the disk does. Required for C(slow).
    type: int
"""

EXAMPLES = r"""
- name: 'Disk: I/O is slow'
  foundation.testbed.disk:
    for: 30s
    action: slow
    iops: 20

- name: 'Disk: I/O fails'
  foundation.testbed.disk:
    for: 30s
    action: fail

# ansible n1 -i INVENTORY -m foundation.testbed.disk -a 'for=30s action=slow iops=20'
# ansible n1 -i INVENTORY -m foundation.testbed.disk -a 'state=absent'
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
