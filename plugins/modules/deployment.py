#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: deployment
short_description: Record on a node what is deployed there (internal)
version_added: 0.4.0
description:
  - A run compares this record with the roles and the inventory, and deploys again what has changed.
  - The record does not count as a change.
extends_documentation_fragment: foundation.testbed.node_module
options:
  state:
    description: Whether the node was provisioned, or the deployment of O(systems) has started or finished.
    type: str
    required: true
    choices: [provisioned, started, finished]
  systems:
    description: Systems whose roles are deployed.
    type: list
    elements: str
    default: []
  options:
    description: Role variables of the scenario that the roles were deployed with.
    type: dict
    default: {}
"""

EXAMPLES = r"""
- name: Record that etcd is deployed
  foundation.testbed.deployment:
    testbed_id: local
    state: finished
    systems: [etcd]
"""

RETURN = r"""
unchanged:
  description: The O(systems) that were already deployed from the same roles and variables.
  returned: with O(state=started)
  type: list
  elements: str
  version_added: 0.19.0
msg:
  description: Why nothing was recorded.
  returned: failure
  type: str
"""
