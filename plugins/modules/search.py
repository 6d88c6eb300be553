#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: search
short_description: Find, shrink and certify the fault plans that break a system
description:
  - Runs short episodes with random faults on the running cluster. Each kind of failure is shrunk to a small
    plan, measured in fresh runs, and written as a scenario.
  - The task fails unless the verdict is C(pass).
version_added: 0.5.0
extends_documentation_fragment: foundation.testbed.campaign_module
options:
  scenario:
    description: Name or path of a scenario, or the name of a system.
    type: str
    required: true
  budget:
    description: Time for searching, shrinking and certifying together; C(10m), or that of a resumed search.
    type: str
  min_episodes:
    description:
      - Judged episodes that a pass needs; C(20), or those of a resumed search.
      - A pass also needs every variant, or with fewer than 20 episodes, one variant for each.
    type: str
    version_added: 0.10.0
  seed:
    description: Seed that replaces the scenario's own.
    type: str
  shard:
    description: This search's share of a campaign that several hosts run, such as C(2/8).
    type: str
    default: 1/1
  resume:
    description: Continue the newest search of this scenario and shard.
    type: bool
    default: false
  fail_fast:
    description: Stop at the first confirmed finding, without shrinking or certifying it.
    type: bool
    default: false
    version_added: 0.20.0
seealso:
  - module: foundation.testbed.regress
"""

EXAMPLES = r"""
- name: Search etcd for five minutes
  foundation.testbed.search:
    scenario: etcd
    budget: 5m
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
