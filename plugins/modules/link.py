#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

# Written by `make docs` from plugins/module_utils/faults/link.py.

from __future__ import annotations

DOCUMENTATION = r"""
module: link
short_description: Delay, drop, duplicate, corrupt, reorder or slow down packets between nodes
description:
  - Impairs the packets that each host of the play sends to its peers. O(state=present) needs at
    least one of O(delay), O(loss), O(duplicate), O(corrupt), O(reorder) and O(rate); they can be
    combined.
  - Uses tc netem if the kernel has it and the root qdisc of the device is the default one. Otherwise
    packets go through a netfilter queue that a program on the node reads.
  - Only packets to the chosen peers are impaired, never those to the management address.
extends_documentation_fragment: foundation.testbed.fault_module
options:
  delay:
    description:
      - Delay of every packet.
    type: str
  jitter:
    description:
      - 'Variation of the delay: half the width, or one standard deviation.'
    type: str
  distribution:
    description:
      - Distribution of the jitter (uniform by default).
    type: str
    choices:
      - uniform
      - normal
      - pareto
  in_order:
    description:
      - The jitter changes the delay slowly over time, so that no packet overtakes another.
    type: bool
  loss:
    description:
      - Percentage of packets that are lost.
    type: float
  loss_burst:
    description:
      - Mean number of packets lost in a row; by default losses are independent.
    type: float
  duplicate:
    description:
      - Percentage of packets that arrive twice.
    type: float
  corrupt:
    description:
      - Percentage of packets in which one bit is flipped.
    type: float
  reorder:
    description:
      - Percentage of packets that overtake the delayed ones.
    type: float
  rate:
    description:
      - Bandwidth in bits per second.
    type: str
  peers:
    description:
      - Only packets to these names or addresses (all other nodes by default).
    type: list
    elements: str
  protocol:
    description:
      - Only packets of this protocol.
    type: str
    choices:
      - tcp
      - udp
      - icmp
  ports:
    description:
      - Only packets from and to these ports (tcp by default).
    type: list
    elements: int
  backend:
    description:
      - Mechanism to use (by default what the node supports).
    type: str
    choices:
      - netem
      - nfqueue
"""

EXAMPLES = r"""
- name: 'Link: delay'
  foundation.testbed.link:
    for: 30s
    delay: 50ms

- name: 'Link: jitter'
  foundation.testbed.link:
    for: 30s
    delay: 50ms
    jitter: 10ms
    distribution: normal

- name: 'Link: loss'
  foundation.testbed.link:
    for: 30s
    loss: 20

- name: 'Link: bursts of losses'
  foundation.testbed.link:
    for: 30s
    loss: 5
    loss_burst: 10

# ansible n1 -i INVENTORY -m foundation.testbed.link -a 'for=30s delay=50ms'
# ansible n1 -i INVENTORY -m foundation.testbed.link -a 'state=absent'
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
