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
      - The delay of every packet. With its jitter, it is at most one minute.
    type: str
  jitter:
    description:
      - 'The variation of the delay, at most C(delay): half the width of a uniform distribution,
        or one standard deviation of a normal one.'
    type: str
  distribution:
    description:
      - 'The distribution of the jitter. C(pareto) has a long tail, of at most four jitters. Default:
        C(uniform).'
    type: str
    choices:
      - uniform
      - normal
      - pareto
  in_order:
    description:
      - 'Makes the jitter change the delay over time, so that no packet overtakes another. Not with
        C(reorder) or another C(distribution). Default: C(false).'
    type: bool
  loss:
    description:
      - The share of the packets that are lost.
    type: float
  loss_burst:
    description:
      - 'The mean number of packets lost in a row; the total stays at C(loss). Bursts are rare, so
        a fault of a few seconds may have none, and is then not proved. Default: independent losses.'
    type: float
  duplicate:
    description:
      - The share of the packets that arrive twice.
    type: float
  corrupt:
    description:
      - The share of the packets in which one bit is flipped.
    type: float
  reorder:
    description:
      - The share of the packets that skip the delay, and overtake others.
    type: float
  rate:
    description:
      - The bandwidth, such as C(10mbit). It includes Ethernet headers.
    type: str
  peers:
    description:
      - 'Impairs only the packets to these nodes, groups, tiers, services, observers or IPv4 addresses.
        Default: all other nodes.'
    type: list
    elements: str
  protocol:
    description:
      - 'Impairs only the packets of this protocol. Default: all; C(tcp) with C(ports).'
    type: str
    choices:
      - tcp
      - udp
      - icmp
  ports:
    description:
      - 'Impairs only the packets from or to these ports. Default: all.'
    type: list
    elements: int
  backend:
    description:
      - 'The mechanism to use. A node without it refuses the fault. Default: what the node supports.'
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
