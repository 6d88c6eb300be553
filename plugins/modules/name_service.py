#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

# Written by `make docs` from plugins/module_utils/faults/name_service.py.

from __future__ import annotations

DOCUMENTATION = r"""
module: name_service
short_description: Make the names of other hosts resolve to nothing, or to the wrong node
description:
  - Covers C(/etc/hosts), and with O(dns=true) also C(/etc/resolv.conf), with bind mounts from memory.
    Nothing on the disk changes.
  - Each host gets its own wrong answers; its own name stays correct.
extends_documentation_fragment: foundation.testbed.fault_module
options:
  action:
    description:
      - With C(nothing), the names are not found. With C(wrong), they resolve to another node.
      - Required with O(state=present).
    type: str
    choices:
      - nothing
      - wrong
  names:
    description:
      - 'The names of nodes or observers, or any name with a domain. Default: all other nodes.'
    type: list
    elements: str
  to:
    description:
      - 'Only for C(wrong): the node or IPv4 address that the names resolve to. Default: drawn from
        the seed.'
    type: str
  dns:
    description:
      - Also cuts off DNS, for all names.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: 'Name service: names resolve to nothing'
  foundation.testbed.name_service:
    for: 30s
    action: nothing
    names:
      - n2

- name: 'Name service: names resolve to the wrong node'
  foundation.testbed.name_service:
    for: 30s
    action: wrong
    to: n3

# ansible n1 -i INVENTORY -m foundation.testbed.name_service -a 'for=30s action=nothing names=['n2']'
# ansible n1 -i INVENTORY -m foundation.testbed.name_service -a 'state=absent'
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
