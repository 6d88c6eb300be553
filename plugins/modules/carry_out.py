#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: carry_out
short_description: Carry out a run and collect its records (internal)
description:
  - Checks every host, starts the plan on all of them at once, shows its progress, and collects the records
    for M(foundation.testbed.judge).
  - Runs on the controller, and keeps one session with each host. The inventory decides how a host is reached;
    do not set C(connection) in the play.
  - Replaces the agent where a client or workload has changed. If roles must be deployed, it returns them in
    RV(to_deploy) and starts nothing; deploy them, and call it again.
  - If the run ends early, all its faults are reverted before the task ends.
  - A run that cannot be admitted is judged at once, and the task fails with the reasons.
version_added: 0.4.0
extends_documentation_fragment: [foundation.testbed.run_module, foundation.testbed.run_module.folder]
"""

EXAMPLES = r"""
- name: Carry out the plan
  foundation.testbed.carry_out:
    folder: "{{ testbed_folder }}"
"""

RETURN = r"""
as_planned:
  description: Whether the run started and came to its planned end.
  returned: success
  type: bool
to_deploy:
  description: By host, the systems whose roles have changed, or that need the scenario's options.
  returned: if the run waits for them
  type: dict
"""
