#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

# Written by `make docs` from plugins/module_utils/faults/interface.py.

from __future__ import annotations

DOCUMENTATION = r"""
module: interface
short_description: Take network interfaces down
description:
  - Sets interfaces down, so that the host itself sees its link fail. At the end they get their routes
    back, except those of the host's daemons.
  - An interface that carries the controller's connection is refused. So this needs a twin, or a
    host with another interface for the controller.
extends_documentation_fragment: foundation.testbed.fault_module
options:
  name:
    description:
      - 'The interfaces to take down. Each chosen node must have them all. Default: in a twin, all
        of the host''s C(interfaces); elsewhere, the one with the node''s address.'
    type: list
    elements: str
"""

EXAMPLES = r"""
- name: 'Interface: the host''s interfaces go down'
  foundation.testbed.interface:
    for: 30s

- name: 'Interface: only one of them'
  foundation.testbed.interface:
    for: 30s
    name: eth1

# ansible n1 -i INVENTORY -m foundation.testbed.interface -a 'for=30s'
# ansible n1 -i INVENTORY -m foundation.testbed.interface -a 'state=absent'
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
