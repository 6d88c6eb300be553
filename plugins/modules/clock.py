#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

# Written by `make docs` from plugins/module_utils/faults/clock.py.

from __future__ import annotations

DOCUMENTATION = r"""
module: clock
short_description: Step the wall clock, make it run fast or slow, or jump back and forth
description:
  - At the end the clock is set from the kernel's boot clock, correct to a millisecond. Time synchronization
    daemons are stopped while the fault is active.
  - Needs nodes with their own clock. Containers are refused because they share the host's clock.
extends_documentation_fragment: foundation.testbed.fault_module
options:
  action:
    description:
      - C(step) jumps once, C(skew) runs fast or slow, and C(strobe) jumps back and forth.
      - Required with O(state=present).
    type: str
    choices:
      - step
      - skew
      - strobe
  offset:
    description:
      - The size of the jump, such as C(-30s) or C(+250ms). Required for C(step) and C(strobe).
    type: str
  rate:
    description:
      - The speed of the clock, such as C(1.05) or C(-200ppm). Required for C(skew).
    type: str
  interval:
    description:
      - 'Only for C(strobe): the time between two jumps, at least 200 ms. Default: C(1s).'
    type: str
"""

EXAMPLES = r"""
- name: 'Clock: step'
  foundation.testbed.clock:
    for: 30s
    action: step
    offset: -30s

- name: 'Clock: runs fast or slow'
  foundation.testbed.clock:
    for: 30s
    action: skew
    rate: 1.05

- name: 'Clock: jumps back and forth'
  foundation.testbed.clock:
    for: 30s
    action: strobe
    offset: +2s
    interval: 500ms

# ansible n1 -i INVENTORY -m foundation.testbed.clock -a 'for=30s action=step offset=-30s'
# ansible n1 -i INVENTORY -m foundation.testbed.clock -a 'state=absent'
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
