#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: diff_step
short_description: Take one step of a diff (internal)
version_added: 0.38.0
author: Foundation Testbed contributors (@foundation)
description:
  - M(foundation.testbed.diff) runs these steps in its own labs.
options:
  step:
    description:
      - V(start) boots the kept base, and V(deploy) deploys the change on it under load.
      - V(check) looks at a site after its deployment, and V(boot) after a boot of all hosts.
      - V(tidy) removes the labs of a diff that was killed. V(forget) also removes the base.
    type: str
    required: true
    choices: [start, deploy, check, boot, tidy, forget]
  runs_dir:
    description: Where the records of the run go, for O(step=deploy).
    type: str
"""

EXAMPLES = r"""
- name: Remove the base
  foundation.testbed.diff_step:
    step: forget
"""
