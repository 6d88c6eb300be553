#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: ask_state
short_description: Read the values of the steady state on a host (internal)
description:
  - On a node, reads the states of its own system. On the observer, queries Prometheus.
  - Does not judge the values; M(foundation.testbed.steady_state) does. Nothing is changed.
version_added: 0.2.0
extends_documentation_fragment: [foundation.testbed.run_module, foundation.testbed.run_module.folder]
"""

EXAMPLES = r"""
- name: Read the steady state
  foundation.testbed.ask_state:
    folder: "{{ testbed_folder }}"
"""

RETURN = r"""
health:
  description: Health reported by the system.
  returned: on a node that runs the system
  type: dict
queries:
  description: The values of each PromQL expression, in C(values), or C(error).
  returned: on the first observer
  type: dict
"""
