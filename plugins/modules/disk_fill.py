#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

# Written by `make docs` from plugins/module_utils/faults/disk_fill.py.

from __future__ import annotations

DOCUMENTATION = r"""
module: disk_fill
short_description: Fill a node's disk, or use up its inodes
description:
  - Fills the file system of O(path) to O(target) percent, and keeps it there while other processes
    write and delete. The filler files are in one folder at the root of that file system.
  - Refused if the node does not have the file system to itself, as in a container without a disk
    limit.
extends_documentation_fragment:
  - foundation.testbed.fault_module
  - foundation.testbed.fault_module.max_down
options:
  target:
    description:
      - How much of the file system is in use, as C(df) counts it.
      - Required with O(state=present).
    type: float
  resource:
    description:
      - What to use up.
    type: str
    choices:
      - space
      - inodes
    default: space
  path:
    description:
      - 'Any path on the file system to fill. Default: the data folder of the node''s system, or
        else C(/var/lib).'
    type: str
"""

EXAMPLES = r"""
- name: Disk filled to a percentage
  foundation.testbed.disk_fill:
    for: 30s
    target: 95

- name: Inodes used up
  foundation.testbed.disk_fill:
    for: 30s
    target: 100
    resource: inodes

# ansible n1 -i INVENTORY -m foundation.testbed.disk_fill -a 'for=30s target=95'
# ansible n1 -i INVENTORY -m foundation.testbed.disk_fill -a 'state=absent'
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
