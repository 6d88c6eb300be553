#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: grid
short_description: Measure what each single failure of a site or an application costs
description:
  - Tries each fault on each unit, kind of host and connection of the running cluster, under load. A cell that
    breaks is repeated from a reset, and written as a scenario if it breaks twice.
  - The task fails unless the verdict is C(pass).
version_added: 0.24.0
extends_documentation_fragment: foundation.testbed.campaign_module
options:
  system:
    description:
      - Name of a system; by default the cluster's only one.
      - A scenario's name or path gives the system together with its load.
    type: str
  only:
    description: Rows, columns, or C(failed) for the cells that failed when last tried. By default all.
    type: list
    elements: str
    default: []
  since:
    description:
      - The grid to compare with, as its folder or a copy of its C(campaign.json).
      - By default, each cell is compared with its latest answer in O(runs_dir).
    type: str
    version_added: 0.27.0
  fail_if_worse:
    description: Let a failed cell fail the task only if it has become worse. The verdict is still C(fail).
    type: bool
    default: false
    version_added: 0.27.0
  seed:
    description: Seed of the load.
    type: str
  shard:
    description: This grid's share of the cells, if several hosts divide them, such as C(2/8).
    type: str
    default: 1/1
  resume:
    description: Continue the newest grid of this system and shard.
    type: bool
    default: false
seealso:
  - module: foundation.testbed.search
"""

EXAMPLES = r"""
- name: Crash and pause the units of the balancers
  foundation.testbed.grid:
    only: [lb, crashed, paused]
    runs_dir: "{{ playbook_dir }}/runs"
    findings_dir: "{{ playbook_dir }}/findings"
"""

RETURN = r"""
findings:
  description: The scenarios that were written.
  returned: unless nothing was started
  type: list
  elements: str
report:
  description: Path of the campaign's page.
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
