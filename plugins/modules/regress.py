#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: regress
short_description: Run the findings of a search again
description:
  - Runs each finding until it fails, or until a bug that is still there would hardly have been missed.
  - Also runs longer and shifted versions of each plan, which show a bug that has only moved.
  - With O(before) or O(after), compares two sets of options on the exact plan instead, in alternating runs.
  - The task fails unless the verdict is C(pass).
version_added: 0.5.0
extends_documentation_fragment: foundation.testbed.campaign_module
options:
  findings:
    description: Names or paths of findings; by default all for the cluster's systems.
    type: list
    elements: str
    default: []
  miss:
    description: Accepted chance of missing a bug that the exact plan still shows as often; by default 1%.
    type: str
  before:
    description: Options of the system before a change, each as C(OPTION=VALUE); by default the finding's own.
    type: list
    elements: str
    default: []
    version_added: 0.14.0
  after:
    description: Options after the change. An empty value stands for the role's default.
    type: list
    elements: str
    default: []
    version_added: 0.14.0
  runs:
    description: Runs of each side; by default as many as certified the finding, and at least 10.
    type: str
    version_added: 0.14.0
seealso:
  - module: foundation.testbed.search
"""

EXAMPLES = r"""
- name: Run all findings
  foundation.testbed.regress:
    runs_dir: "{{ playbook_dir }}/runs"
    findings_dir: "{{ playbook_dir }}/findings"
"""

RETURN = r"""
folder:
  description: Folder with the results.
  returned: unless nothing was started
  type: str
verdict:
  description: One of C(pass), C(fail) and C(unknown).
  returned: unless nothing was started
  type: str
testbed_exit:
  description: Exit status for the verdict, or for the reason why nothing was started.
  returned: unless in check mode
  type: int
  sample: 10
"""
