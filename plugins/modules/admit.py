#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: admit
short_description: Start a run or refuse it (internal)
description:
  - Judges the answers of all hosts to M(foundation.testbed.preflight). If there is any reason not to run, the
    run ends here with the verdict C(unknown), all reasons, and a report.
  - Otherwise it chooses the start instant, a whole second that leaves enough time for staging.
  - Records in C(run.json) the start instant, the clock offset of every host and the versions of the systems.
version_added: 0.1.0
extends_documentation_fragment: [foundation.testbed.run_module, foundation.testbed.run_module.folder]
"""

EXAMPLES = r"""
- name: Choose the start instant, or refuse the run
  foundation.testbed.admit:
    folder: "{{ testbed_folder }}"
"""

RETURN = r"""
start_wall_ns:
  description: The start instant, in nanoseconds since the epoch.
  returned: success
  type: int
verdict:
  description: The verdict of a run that was refused.
  returned: when the run is refused
  type: str
  sample: unknown
reasons:
  description: Every reason why the run was refused.
  returned: when the run is refused
  type: list
  elements: str
report:
  description: Path of the report on the controller.
  returned: when the run is refused
  type: str
testbed_exit:
  description: Exit status for the first reason.
  returned: when the run is refused
  type: int
  sample: 13
"""
