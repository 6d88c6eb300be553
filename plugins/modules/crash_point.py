#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

# Written by `make docs` from plugins/module_utils/faults/crash_point.py.

from __future__ import annotations

DOCUMENTATION = r"""
module: crash_point
short_description: Kill a server at one of its file system calls, or stall or fail that call
description:
  - Traces the services of the node's systems with ptrace until they make the call that O(point)
    names, also while they start. What ran before runs again at the end.
  - C(trace) only lists the points. C(kill_before) and C(kill_after) send SIGKILL to the services.
    C(stall) holds the call for O(delay), and C(fail) makes it return O(error).
  - With O(point=any), it acts at the first untried point, restarts the services, and goes on.
extends_documentation_fragment: foundation.testbed.fault_module
options:
  action:
    description:
      - What to do at the point.
      - Required with O(state=present).
    type: str
    choices:
      - kill_before
      - kill_after
      - stall
      - fail
      - trace
  point:
    description:
      - The call, such as 'write wal/*.wal after sync', or any.
    type: str
  occurrence:
    description:
      - Which of these calls since the start; 1 by default.
    type: int
  delay:
    description:
      - 'Stall, kill_before: how long the call is held first.'
    type: str
  error:
    description:
      - 'Fail: the call''s error; EIO by default.'
    type: str
    choices:
      - EIO
      - ENOSPC
  hold:
    description:
      - Keep the killed services down until the end.
    type: bool
    default: false
  unit:
    description:
      - Systemd services; by default those of the node's systems.
    type: list
    elements: str
  path:
    description:
      - Folders of the data; by default the systems' data_paths.
    type: list
    elements: str
  during:
    description:
      - 'Any point: actions of system.yml to run, and to repeat after a hit.'
    type: list
    elements: str
  calls:
    description:
      - 'Any point: only those of these calls.'
    type: list
    elements: str
  skip:
    description:
      - 'Any point: the hits that count as tried, such as ''start: sync log''.'
    type: list
    elements: str
  only:
    description:
      - 'Any point: just these hits, all of which must come.'
    type: list
    elements: str
  max_down:
    description:
      - Most hosts of the play that may be out of service at once; a fault that takes down more is
        refused. By default the cluster's C(partition_tolerance).
    type: int
"""

EXAMPLES = r"""
- name: 'Crash point: list the points'
  foundation.testbed.crash_point:
    for: 30s
    action: trace

- name: 'Crash point: kill at a call'
  foundation.testbed.crash_point:
    for: 30s
    action: kill_before
    point: sync testbed/member/snap/db
    occurrence: 3

- name: 'Crash point: stall or fail a call'
  foundation.testbed.crash_point:
    for: 30s
    action: fail
    error: ENOSPC
    point: write testbed/member/wal/*-*.wal

- name: 'Crash point: one point after the other'
  foundation.testbed.crash_point:
    for: 30s
    action: kill_before
    point: any
    during:
      - defragment

# ansible n1 -i INVENTORY -m foundation.testbed.crash_point -a 'for=30s action=trace'
# ansible n1 -i INVENTORY -m foundation.testbed.crash_point -a 'state=absent'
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
