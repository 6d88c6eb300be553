#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: check_history
short_description: Check a history that Jepsen or another tool recorded
description:
  - Reads a history, checks it like that of a run, and writes C(results.json), C(junit.xml), C(summary.md) and
    C(report.html) into a new folder.
  - Needs no nodes and no inventory.
  - The task fails unless the verdict is C(pass).
version_added: 0.2.0
extends_documentation_fragment: foundation.testbed.run_module
options:
  history:
    description:
      - A history as EDN or JSON, a log of Jepsen, or C(history.jsonl.gz) of a run. It may be compressed.
      - Of a folder, such as Jepsen's C(store), every run is checked, and the worst result is returned.
    type: path
    required: true
  model:
    description:
      - A workload, such as V(register), or V(key_value), whose checks are used.
      - By default it is derived from the operations, if only one model has them.
    type: str
    default: ''
  promise:
    description:
      - One of the model's promises, such as V(snapshot isolation).
      - By default it is the strictest, or the one in the plan beside the history of a run.
    type: str
  initial:
    description: What each register, key or counter holds at first, as EDN.
    type: str
    version_added: 0.4.0
  total:
    description: The sum of a bank's balances. By default it is that of the first read.
    type: int
    version_added: 0.4.0
  accounts:
    description: The accounts of a bank, with commas.
    type: str
    version_added: 0.4.0
  negative_balances:
    description: Whether a bank allows them.
    type: bool
    version_added: 0.4.0
  rename:
    description: Maps the history's operations to those of a model, such as V(get=read,set=write).
    type: str
    version_added: 0.4.0
  order_by:
    description: Which order holds if lines and times disagree, V(line) or V(time).
    type: str
    version_added: 0.4.0
  export:
    description: File to which the history is written as EDN, for Jepsen's tools.
    type: path
  runs_dir:
    description: Folder in which the folder with the report is created.
    type: path
    required: true
requirements:
  - bokeh
  - numpy
seealso:
  - module: foundation.testbed.judge
"""

EXAMPLES = r"""
- name: Check a history of Jepsen
  foundation.testbed.check_history:
    history: store/latest/history.edn
    model: register
    runs_dir: "{{ playbook_dir }}/runs"
"""

RETURN = r"""
verdict:
  description: The verdict, one of C(pass), C(fail) and C(unknown).
  returned: when the history could be read
  type: str
reasons:
  description: One sentence for each check that is not C(pass).
  returned: when the history could be read
  type: list
  elements: str
model:
  description: The model that was used.
  returned: when the history could be read
  type: str
report:
  description: Path of the report on the controller.
  returned: when the history could be read
  type: str
testbed_exit:
  description: Exit status for the verdict.
  returned: always
  type: int
  sample: 10
"""
