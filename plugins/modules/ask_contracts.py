#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: ask_contracts
short_description: Check running services against their contracts, from a node (internal)
version_added: 0.2.0
description:
  - Runs the cases of contracts against running services, and reports the mismatches of every clause.
    M(foundation.testbed.contracts) reads and checks the files, runs this module on the node, and judges the
    results.
extends_documentation_fragment: foundation.testbed.node_module
attributes:
  check_mode:
    description: No service is contacted.
    support: full
options:
  contracts:
    description: Contracts by name, as checked by M(foundation.testbed.contracts).
    type: dict
    required: true
  services:
    description: The addresses C(here) and C(another) of each system, each as C(http://HOST:PORT).
    type: dict
    required: true
  unique:
    description: Unique text that becomes part of every name created during the checks.
    type: str
    required: true
"""

EXAMPLES = r"""
- name: Check the services of two nodes against a contract
  foundation.testbed.ask_contracts:
    testbed_id: local
    unique: "{{ inventory_hostname }}.{{ now().timestamp() | int }}"
    services:
      foundation:
        here: http://127.0.0.1:4100
        another: http://10.77.0.12:4100
    contracts:
      process_registry: "{{ my_contract }}"
"""

RETURN = r"""
clauses:
  description:
    - The clauses of each contract in order, each with C(case), C(operation), C(outcome), C(clause) and its
      C(mismatches), empty if the clause is met.
    - A case ends at the first step with a broken clause.
  returned: success
  type: dict
"""

from ..module_utils.agent.ansible_module import enrolled_module
from ..module_utils.contracts.check import Check, recorded
from ..module_utils.contracts.exchange import asker


def main() -> None:
    """Check the services against the contracts."""
    module = enrolled_module(
        {
            "contracts": {"type": "dict", "required": True},
            "services": {"type": "dict", "required": True},
            "unique": {"type": "str", "required": True},
        }
    )
    given, results = module.params, {}
    if module.check_mode:
        module.exit_json(changed=True, clauses=results)
    ask = asker(given["services"])
    for number, (name, contract) in enumerate(sorted(given["contracts"].items())):
        check = Check(contract, ask, f"{given['unique']}.{number}")
        results[name] = [recorded(result) for result in check.results()]
    module.exit_json(changed=True, clauses=results)


if __name__ == "__main__":
    main()
