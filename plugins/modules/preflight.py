#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: preflight
short_description: Check whether a node is ready for a run (internal)
description:
  - Checks whether the node is enrolled, supports the faults, has no leftovers, and whether its own system is
    healthy.
  - Changes nothing, and does not fail. M(foundation.testbed.admit) judges the answers of all hosts.
version_added: 0.1.0
extends_documentation_fragment: [foundation.testbed.run_module, foundation.testbed.run_module.folder]
"""

EXAMPLES = r"""
- name: Check every host
  foundation.testbed.preflight:
    folder: "{{ testbed_folder }}"
"""

RETURN = r"""
blockers:
  description: The testbed's reasons not to run on this node.
  returned: success
  type: list
  elements: str
incapable:
  description: Faults that this node does not support, each with the reason.
  returned: success
  type: list
  elements: str
queries:
  description: Errors that Prometheus found in the scenario's PromQL, by key; empty if this host has no
    Prometheus.
  returned: success
  type: dict
mistakes:
  description: Mistakes in the load that only this host can find, such as a locustfile that does not import.
  returned: success
  type: list
  elements: str
unhealthy:
  description: Systems of this node that are not healthy, each with its reason.
  returned: success
  type: list
  elements: str
health:
  description: Health reported by each system.
  returned: success
  type: dict
versions:
  description: Version of each system.
  returned: success
  type: dict
clock:
  description:
    - Offset between the node's clock and the controller's, C(offset_ms), and its uncertainty, C(error_ms).
  returned: success
  type: dict
asked_wall_ns:
  description: Time when the node was asked, in nanoseconds since the epoch.
  returned: success
  type: int
"""
