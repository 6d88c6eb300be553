#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: confirm
short_description: Confirm that every host is armed (internal)
description:
  - Checks the result of M(foundation.testbed.stage) on every host, and lists the hosts that are not armed.
  - Does not fail. If a host is not armed, the run must be healed and judged instead of watched.
  - The same applies if the user has interrupted the run.
  - If all are armed, starts the program that applies the plan's power and disk faults.
  - Records the answer in C(run.json).
version_added: 0.1.0
extends_documentation_fragment: [foundation.testbed.run_module, foundation.testbed.run_module.folder]
"""

EXAMPLES = r"""
- name: Confirm that every host is armed
  foundation.testbed.confirm:
    folder: "{{ testbed_folder }}"
"""

RETURN = r"""
aborted:
  description: One sentence for each host that is not armed; empty when all are.
  returned: success
  type: list
  elements: str
"""
