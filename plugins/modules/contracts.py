#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: contracts
short_description: Check the services of a node against their contracts
description:
  - Runs all cases of the contracts against the running services, from the node itself, and fails if a clause
    is broken. The message lists each broken clause with the expected and the given value.
  - The contracts are the files C(roles/SYSTEM/contracts/*.yml) of the systems that the node runs. They are
    checked before any service is contacted.
  - Addresses come from the inventory. If a contract needs another node, the next one in the system's group is
    used. For a system that the node does not run, the first node's service is used.
  - The checks create objects with unique names. Some of them stay in the services (an auction cannot be
    deleted), so the task reports a change.
version_added: 0.2.0
extends_documentation_fragment: foundation.testbed.node_module
attributes:
  check_mode:
    description: Reads and checks the contracts, without contacting a service.
    support: partial
options:
  systems:
    description: Systems that the node runs. Those without a contract are skipped.
    type: list
    elements: str
    required: true
  only:
    description: Contracts to check, by file name without C(.yml); all if empty.
    type: list
    elements: str
    default: []
  results_dir:
    description: Folder on the controller for C(contracts-NODE.json).
    type: path
    required: true
"""

EXAMPLES = r"""
- name: Check the node's services against their contracts
  foundation.testbed.contracts:
    testbed_id: local
    systems: "{{ testbed_applications }}"
    results_dir: "{{ playbook_dir }}/runs"
"""

RETURN = r"""
clauses:
  description: Number of clauses that are met, by contract.
  returned: always
  type: dict
  sample: {process_registry: 182}
broken:
  description: One sentence for each broken clause.
  returned: always
  type: list
  elements: str
not_checked:
  description: Contracts that need a system which no node runs.
  returned: always
  type: list
  elements: str
record:
  description: Path of the record on the controller.
  returned: when services were checked
  type: str
testbed_exit:
  description: Exit status for a broken clause.
  returned: when a clause is broken
  type: int
  sample: 10
"""
