#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: twin_state
short_description: Keep the deployed state of a twin, or return to it (internal)
version_added: 0.17.0
author: Foundation Testbed contributors (@foundation)
description:
  - The deployed state is what ran on each host after the playbooks, and for containers a copy of each disk.
  - A twin whose systems have C(reset) steps keeps none.
options:
  state:
    description:
      - V(due) only returns whether the twin needs a reset, and why it is not healthy.
      - V(outdated) only says and returns whether it needs a deployment.
      - V(clean) takes away what a run or an unfinished deployment has left, before the playbooks run.
      - V(started) starts the units that an interrupted restore has left out.
      - V(checked) fails unless the deployed site serves, and records its services and its failed units.
      - V(kept) makes the present state the deployed one.
      - V(restored) returns to it.
      - V(healthy) waits for the site after its playbooks have run again.
    type: str
    required: true
    choices: [due, outdated, clean, started, checked, kept, restored, healthy]
"""

EXAMPLES = r"""
- name: Return to the deployed state
  foundation.testbed.twin_state:
    state: restored
  run_once: true
"""

RETURN = r"""
is_due:
  description: Whether the twin needs a reset before it is used again.
  returned: with O(state=due)
  type: bool
is_outdated:
  description: Whether the twin is up, but lacks a complete deployment of the present repository.
  returned: with O(state=outdated)
  type: bool
problems:
  description: Why the twin is not healthy, whatever its hosts answer.
  returned: with O(state=due)
  type: list
  elements: str
needs_playbooks:
  description: Whether the restore was impossible, or not enough.
  returned: with O(state=restored)
  type: bool
seconds:
  description: How long it took.
  returned: when the state was kept or restored
  type: float
"""
