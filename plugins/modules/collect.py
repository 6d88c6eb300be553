#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: collect
short_description: Fetch a node's records of a run (internal)
description:
  - Packs the run's folder, the journal of the system's units since the run was staged, and the log files that
    the system declares, and copies them to the run's folder on the controller.
  - The records stay on the node; of the collected runs, it keeps the last five.
version_added: 0.1.0
extends_documentation_fragment: [foundation.testbed.run_module, foundation.testbed.run_module.folder]
"""

EXAMPLES = r"""
- name: Collect records and logs
  foundation.testbed.collect:
    folder: "{{ testbed_folder }}"
"""

RETURN = r"""
finished:
  description: Whether the node's agent had finished.
  returned: success
  type: bool
folder:
  description: Folder of the records on the controller.
  returned: success
  type: str
"""
