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
extends_documentation_fragment: foundation.testbed.fault_module
options:
  action:
    description:
      - What to do.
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
      - 'Read_only: folder or file to make read-only.'
    type: str
  file:
    description:
      - 'Truncate, bit_flip: the file, or a pattern that matches exactly one; bit_flip: or random.'
    type: str
  size:
    description:
      - 'Truncate: size to keep, such as 4K.'
    type: str
  bytes:
    description:
      - 'Truncate: bytes to remove from its end.'
    type: str
  bits:
    description:
      - 'Bit_flip: number of bits, drawn from the seed; 1 by default.'
    type: int
  restore:
    description:
      - 'Truncate: whether to restore the file even if it was written to meanwhile; always by default.'
    type: str
    choices:
      - always
      - unwritten
  unit:
    description:
      - Service to stop before the change and start after it, and again when the file is restored.
    type: str
  max_down:
    description:
      - Most hosts of the play that may be out of service at once; a fault that takes down more is
        refused. By default the cluster's C(partition_tolerance).
    type: int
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
    bits: 8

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
