#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

# Written by `make docs` from plugins/module_utils/faults/call.py.

from __future__ import annotations

DOCUMENTATION = r"""
module: call
short_description: Lose, delay or reset one call between two services, or kill its caller
description:
  - Watches the TCP connections that each host of the play has opened to its peers, even before the
    fault, until the call comes that O(call) names. C(trace) only lists the calls.
  - After C(lose_request) or C(lose_reply), the connection is silent until the caller gives up or
    the fault ends, and is then reset. C(reset) ends it at once, before the request arrives.
  - C(delay_reply) holds the reply for O(delay). C(kill_caller) sends SIGKILL to the node's services
    instead of the reply. What ran before runs again at the end.
extends_documentation_fragment:
  - foundation.testbed.fault_module
  - foundation.testbed.fault_module.max_down
options:
  action:
    description:
      - What to do at the call.
      - Required with O(state=present).
    type: str
    choices:
      - lose_reply
      - lose_request
      - delay_reply
      - reset
      - kill_caller
      - trace
  call:
    description:
      - The name of the call, such as C(INSERT INTO orders), in upper or lower case. Required except
        for C(trace).
    type: str
  occurrence:
    description:
      - 'Which of these calls to act at, counted from the start of the fault. Default: C(1).'
    type: int
  delay:
    description:
      - How long the reply is held. Required for C(delay_reply).
    type: str
  peers:
    description:
      - 'The callees: nodes, groups, services or addresses. Default: all other nodes, and floating
        addresses.'
    type: list
    elements: str
  ports:
    description:
      - 'The ports of the callees. Default: all.'
    type: list
    elements: int
  unit:
    description:
      - 'Only for C(kill_caller): the services to kill. Default: those of the node''s systems.'
    type: list
    elements: str
"""

EXAMPLES = r"""
- name: 'Call: list the calls'
  foundation.testbed.call:
    for: 30s
    action: trace

- name: 'Call: lose a request or a reply, or reset'
  foundation.testbed.call:
    for: 30s
    action: lose_reply
    call: INSERT INTO orders
    peers:
      - n2

- name: 'Call: delay a reply'
  foundation.testbed.call:
    for: 30s
    action: delay_reply
    delay: 2s
    call: POST /orders

- name: 'Call: kill the caller'
  foundation.testbed.call:
    for: 30s
    action: kill_caller
    call: COMMIT

# ansible n1 -i INVENTORY -m foundation.testbed.call -a 'for=30s action=trace'
# ansible n1 -i INVENTORY -m foundation.testbed.call -a 'state=absent'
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
