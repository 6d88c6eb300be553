#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: diff
short_description: Find out whether a change to a twin's repository is safe to deploy
version_added: 0.38.0
author: Foundation Testbed contributors (@foundation)
description:
  - Deploys the working tree under load on the hosts of its base, and on fresh hosts, and compares the site
    before and after. It uses two labs of its own, and keeps the base for the next time.
  - The task fails unless the verdict is C(pass).
options:
  revision:
    description: The base is the merge base with this branch or commit. By default the main branch.
    type: str
  upgrade:
    description: First upgrade the packages of the base's hosts.
    type: bool
    default: false
  cache:
    description: A file that also keeps the base, encrypted with the secret in E(TESTBED_CACHE_KEY).
    type: str
  runs_dir:
    description: The folder in which the results get a folder of their own.
    type: str
    required: true
seealso:
  - module: foundation.testbed.grid
"""

EXAMPLES = r"""
- name: Judge the last commit
  foundation.testbed.diff:
    revision: HEAD~1
    runs_dir: "{{ playbook_dir }}/runs"
"""

RETURN = r"""
verdict:
  description: C(pass), C(fail) or C(unknown).
  returned: unless the input is wrong
  type: str
folder:
  description: The folder with C(diff.json), C(summary.md) and C(junit.xml).
  returned: if there is a change
  type: str
"""
