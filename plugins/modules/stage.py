#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: stage
short_description: Give a node its part of a run and arm it (internal)
description:
  - Writes the node's part of the plan and starts the agent, in a transient systemd unit that waits for the
    start instant.
  - From then on the node does not need the controller. However the agent ends, its unit reverts everything it
    applied.
  - A node takes part in only one run at a time, and in none while it is locked.
  - Does not fail. M(foundation.testbed.confirm) judges the answers of all hosts.
version_added: 0.1.0
extends_documentation_fragment: [foundation.testbed.run_module, foundation.testbed.run_module.folder]
"""

EXAMPLES = r"""
- name: Arm every host
  foundation.testbed.stage:
    folder: "{{ testbed_folder }}"
"""

RETURN = r"""
armed:
  description: Whether the node waits for the start instant.
  returned: success
  type: bool
ahead_s:
  description: Seconds between arming the node and the start instant.
  returned: when armed
  type: float
"""
