#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: fault_info
short_description: List the active faults of a node
version_added: 0.2.0
description:
  - Lists every active fault on the node with its start, its end and its run, and also traces without a known
    run. Faults applied by the node's provider are read on the controller; a node that is off, or whose disk
    fails, is not contacted.
  - Nothing is changed.
extends_documentation_fragment: foundation.testbed.node_module
options:
  testbed_id:
    description: Name of the testbed that the host must be enrolled in; by default the inventory's.
    type: str
"""

EXAMPLES = r"""
- name: List the active faults of every node
  foundation.testbed.fault_info:

# Ad hoc:
# ansible nodes -i inventories/local -m foundation.testbed.fault_info
"""

RETURN = r"""
faults:
  description:
    - One entry for each fault, with C(fault), C(type), C(run), C(since), C(until) (ISO 8601), C(left_s) and
      C(trace), its name on the node; provider faults also have C(action). A trace that is in no journal has
      no run and no times.
  returned: success
  type: list
  elements: dict
lock:
  description: Who locked the host (C(by)), when (C(since)) and why (C(reason)); null if it is not locked.
  returned: when the node answers
  type: dict
attached:
  description: Whether the host is attached, so that the testbed never deploys, resets or erases there.
  returned: when the node answers
  type: bool
  version_added: 0.18.0
enrolled:
  description: When the host joined its cluster (ISO 8601).
  returned: when the node answers
  type: str
  version_added: 0.19.0
"""
