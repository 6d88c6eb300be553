#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: watch
short_description: Show the progress of a run (internal)
description:
  - Shows the time left, the active faults, the load and its errors, and a lane for each node, until the
    agents of all observers, and of nodes that generate load, have finished. If
    P(foundation.testbed.live#callback) has a terminal, this is a live view, updated every 1 to 5 s; otherwise
    it is one line every few seconds.
  - Ends early if the user interrupts, or if one of the plan's C(abort_conditions) was met for its full time;
    the nodes must then be healed. The reason is in C(run.json), as C(stopped).
  - Only the first host of the play prints. A lost connection does not stop the run, which does
    not need one.
version_added: 0.1.0
extends_documentation_fragment: [foundation.testbed.run_module, foundation.testbed.run_module.folder]
"""

EXAMPLES = r"""
- name: Show progress until the plan has ended
  foundation.testbed.watch:
    folder: "{{ testbed_folder }}"
"""

RETURN = r"""
finished:
  description: >-
    Whether the agent had finished; false if it had not 30 seconds after the time for the final read.
  returned: success
  type: bool
stopped:
  description: Whether the run must end early.
  returned: success
  type: bool
"""
