#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: heal
short_description: Revert all faults on a node
version_added: 0.1.0
description:
  - Ends all runs on the node and reverts all faults, even if the plan, the run folder and the controller are
    gone. On a node without faults nothing is changed.
extends_documentation_fragment: foundation.testbed.node_module
options:
  testbed_id:
    description: Name of the testbed that the host must be enrolled in; by default the inventory's.
    type: str
  run:
    description: End only this run and revert only its faults; by default all runs.
    type: str
"""

EXAMPLES = r"""
- name: Heal every node
  foundation.testbed.heal:
"""

RETURN = r"""
stopped:
  description: Units of runs that were ended.
  returned: success
  type: list
  elements: str
reverted:
  description: Faults that were reverted.
  returned: success
  type: list
  elements: str
swept:
  description: Removed traces that were in no journal.
  returned: success
  type: list
  elements: str
"""
