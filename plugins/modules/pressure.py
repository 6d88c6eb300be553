#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

# Written by `make docs` from plugins/module_utils/faults/pressure.py.

from __future__ import annotations

DOCUMENTATION = r"""
module: pressure
short_description: Use up a resource of a node, or of one of its services
description:
  - Uses memory, processors, a disk or tasks up to a share of the node's own limit, or makes the
    kernel deny a service more files, or kill it for lack of memory.
  - Refused in a container without its own limit, as it would harm the host.
  - C(memory) is used up to O(target) percent of the node's limit and held there, whatever other
    processes do.
  - C(cpu) is loaded to O(target) percent of the node's limit; this needs stress-ng on the node.
  - C(io) keeps the disk of O(path) busy with small synced writes.
  - C(pids) uses up tasks until only O(left) more can start.
  - C(descriptors) lowers the open-file limit of O(unit)'s processes to the number they have open.
  - C(oom) makes the kernel kill the main process of O(unit).
extends_documentation_fragment:
  - foundation.testbed.fault_module
  - foundation.testbed.fault_module.max_down
options:
  resource:
    description:
      - What to use up.
      - Required with O(state=present).
    type: str
    choices:
      - memory
      - cpu
      - io
      - pids
      - descriptors
      - oom
  target:
    description:
      - 'How much to use: of the node''s own limit for C(memory) (at most 98) and C(cpu), of the
        disk''s time for C(io), or of the open-file limit for C(descriptors). Default: C(100); required
        for C(memory).'
    type: float
  workers:
    description:
      - 'Only for C(cpu) and C(io): the number of processes. Default: one per processor of the limit
        for C(cpu), one for C(io).'
    type: int
  rate:
    description:
      - 'Only for C(io): the most that all workers together write. Default: C(32M).'
    type: str
  path:
    description:
      - 'Only for C(io): a folder on the disk to load. Default: the data folder of the node''s system,
        or else C(/var/lib).'
    type: str
  left:
    description:
      - 'Only for C(pids): how many processes and threads can still start. Default: C(16).'
    type: int
  unit:
    description:
      - 'Only for C(descriptors) and C(oom): the service to hit, or for C(oom) several. Default:
        the first one of the node''s system.'
    type: list
    elements: str
"""

EXAMPLES = r"""
- name: 'Pressure: memory to a percentage'
  foundation.testbed.pressure:
    for: 30s
    resource: memory
    target: 90

- name: 'Pressure: CPU'
  foundation.testbed.pressure:
    for: 30s
    resource: cpu
    target: 80

- name: 'Pressure: disk I/O'
  foundation.testbed.pressure:
    for: 30s
    resource: io
    rate: 32M

- name: 'Pressure: pids'
  foundation.testbed.pressure:
    for: 30s
    resource: pids
    left: 16

# ansible n1 -i INVENTORY -m foundation.testbed.pressure -a 'for=30s resource=memory target=90'
# ansible n1 -i INVENTORY -m foundation.testbed.pressure -a 'state=absent'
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
