#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

# Written by `make docs` from plugins/module_utils/faults/partition.py.

from __future__ import annotations

DOCUMENTATION = r"""
module: partition
short_description: Cut nodes off from each other
description:
  - Drops the packets between nodes with kernel rules that expire by themselves. Clients still reach
    all sides unless O(clients=cut).
  - Each host of the play applies its own part of the partition; hosts outside it are not touched.
    Give one of O(groups), O(shape) and O(peers).
  - C(alone) cuts each node off from all others. C(majority) cuts off a random minority. C(halves)
    and C(random) split the nodes in two. With C(majorities_ring) each node sees a different majority.
    With C(bridge) only one node sees both halves. C(one_way) drops packets from the first of two
    O(groups) to the second.
extends_documentation_fragment: foundation.testbed.fault_module
options:
  groups:
    description:
      - Two or more named lists of nodes, groups, tiers or services. Nodes of different lists cannot
        reach each other. It replaces C(nodes) and C(affected_percentage).
    type: dict
  shape:
    description:
      - How to split the chosen nodes. Random choices follow the seed.
    type: str
    choices:
      - alone
      - majority
      - halves
      - random
      - majorities_ring
      - bridge
      - one_way
  peers:
    description:
      - The nodes, groups, tiers, services or IPv4 addresses that each chosen node is cut off from.
    type: list
    elements: str
  clients:
    description:
      - With C(stay), clients on observers reach all sides. With C(cut), they reach only the first
        group, the larger side, or the nodes that are not C(alone). Only for C(groups), C(alone),
        C(majority), C(halves) and C(random).
    type: str
    choices:
      - stay
      - cut
    default: stay
  protocol:
    description:
      - 'Drops only the packets of this protocol. Default: all; C(tcp) with C(ports).'
    type: str
    choices:
      - tcp
      - udp
      - icmp
  ports:
    description:
      - 'Drops only the packets from or to these ports. Default: all.'
    type: list
    elements: int
"""

EXAMPLES = r"""
- name: 'Partition: named groups'
  foundation.testbed.partition:
    for: 30s
    groups:
      a:
        - n1
        - n2
        - n3
      b:
        - n4
        - n5

- name: 'Partition: one node'
  foundation.testbed.partition:
    for: 30s
    shape: alone

- name: 'Partition: majority from minority'
  foundation.testbed.partition:
    for: 30s
    shape: majority

- name: 'Partition: halves'
  foundation.testbed.partition:
    for: 30s
    shape: halves

# ansible n1 -i INVENTORY -m foundation.testbed.partition -a 'for=30s shape=alone'
# ansible n1 -i INVENTORY -m foundation.testbed.partition -a 'state=absent'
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
