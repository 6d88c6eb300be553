#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: steady_state
short_description: Judge whether the steady state is back after a run (internal)
description:
  - Judges the answers of all hosts to M(foundation.testbed.ask_state), and records the result in C(run.json).
  - Does not fail. If the steady state is not back and there is time left, C(again) is true.
version_added: 0.2.0
extends_documentation_fragment: [foundation.testbed.run_module, foundation.testbed.run_module.folder]
"""

EXAMPLES = r"""
- name: Judge whether the steady state is back
  foundation.testbed.steady_state:
    folder: "{{ testbed_folder }}"
"""

RETURN = r"""
held:
  description: Whether the whole steady state is back.
  returned: success
  type: bool
again:
  description: Whether to ask the hosts again.
  returned: success
  type: bool
"""
