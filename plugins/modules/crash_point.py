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
extends_documentation_fragment:
  - foundation.testbed.fault_module
  - foundation.testbed.fault_module.max_down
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
      - The name of the point, such as C(write wal/*.wal after sync), or C(any) for a series. Required
        except for C(trace).
    type: str
  occurrence:
    description:
      - 'Which of these calls to act at, counted from the start of the fault. Default: C(1).'
    type: int
  delay:
    description:
      - 'Only for C(stall) and C(kill_before): how long the call waits while other threads go on,
        at most until the end of the fault. Before a kill they may answer, but not change the data.
        Required for C(stall).'
    type: str
  error:
    description:
      - 'Only for C(fail): the error that the call returns. Default: C(EIO).'
    type: str
    choices:
      - EIO
      - ENOSPC
  hold:
    description:
      - Keeps the killed services down until the end. Otherwise systemd may restart them.
    type: bool
    default: false
  unit:
    description:
      - 'The services to trace: some of the node''s systems, or any on a host without a system. Default:
        those of the node''s systems.'
    type: list
    elements: str
  path:
    description:
      - 'The folders of the data. Default: the systems'' C(data_paths), or a container''s whole disk.'
    type: list
    elements: str
  during:
    description:
      - 'Only for a series: the actions that it runs, and repeats after each hit. They must have
        no C(undo), C(stops_node) or C(playbook). One starts only while its C(takes) fits before
        the end. Attached hosts must allow C(action).'
    type: list
    elements: str
  calls:
    description:
      - 'Only for a series: the calls at whose points it acts. Default: all.'
    type: list
    elements: str
  skip:
    description:
      - 'Only for a series: the hits that count as tried, together with their earlier occurrences.
        Write each in quotes, such as C(''start: sync log'').'
    type: list
    elements: str
  only:
    description:
      - 'Only for a series, instead of C(calls) and C(skip): just these hits, each once, in the order
        in which they come. Without C(as leader), any role matches.'
    type: list
    elements: str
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
