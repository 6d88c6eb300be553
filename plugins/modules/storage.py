#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

# Written by `make docs` from plugins/module_utils/faults/storage.py.

from __future__ import annotations

DOCUMENTATION = r"""
module: storage
short_description: Make a path read-only, truncate a file, or flip bits of a file
description:
  - Files are backed up durably, damaged in place, and restored in place. A path becomes read-only
    through a bind mount on itself.
  - Paths that the node or the testbed needs, such as C(/etc) and C(/usr), are refused.
  - C(slow), C(errors) and C(lost_writes) are refused; the message names the fault that does each.
extends_documentation_fragment:
  - foundation.testbed.fault_module
  - foundation.testbed.fault_module.max_down
options:
  action:
    description:
      - 'What to do. C(slow), C(errors) and C(lost_writes) are refused: use the faults C(disk) and
        C(power) for those.'
      - Required with O(state=present).
    type: str
    choices:
      - read_only
      - truncate
      - bit_flip
      - slow
      - errors
      - lost_writes
  path:
    description:
      - The folder or file to make read-only. Required for C(read_only).
    type: str
  file:
    description:
      - The file, or a pattern that matches exactly one. For C(bit_flip), C(random) draws a file
        in a role's C(data_paths) from the seed. The node's only unit is then restarted, and the
        node counts as down for the rest of the run. Required for C(truncate) and C(bit_flip).
    type: str
  size:
    description:
      - How much of the file to keep, such as C(0) or C(4K). Required for C(truncate) without C(bytes).
    type: str
  bytes:
    description:
      - 'Instead of C(size): how much to cut off the end of the file.'
    type: str
  bits:
    description:
      - 'Only for C(bit_flip): the number of bits. Each node draws its own from the seed. Default:
        C(1).'
    type: int
  restore:
    description:
      - 'Only for C(truncate): whether to restore the old content always, or only if the file was
        not written to since. Default: C(always).'
    type: str
    choices:
      - always
      - unwritten
  unit:
    description:
      - A service to stop before the change and to start after it, and again for the revert. Not
        ssh, dbus, C(systemd-*) or the testbed's own.
    type: str
"""

EXAMPLES = r"""
- name: 'Storage: a path becomes read-only'
  foundation.testbed.storage:
    for: 30s
    action: read_only
    path: /var/lib/etcd

- name: 'Storage: a file is truncated'
  foundation.testbed.storage:
    for: 30s
    action: truncate
    file: /var/lib/etcd/testbed/member/wal/*.wal
    bytes: 64K

- name: 'Storage: bits of a file are flipped'
  foundation.testbed.storage:
    for: 30s
    action: bit_flip
    file: /var/lib/etcd/testbed/member/snap/db
    bits: 32

# ansible n1 -i INVENTORY -m foundation.testbed.storage -a 'for=30s action=read_only path=/var/lib/etcd'
# ansible n1 -i INVENTORY -m foundation.testbed.storage -a 'state=absent'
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
