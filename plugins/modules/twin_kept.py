#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: twin_kept
short_description: Keep the deployed state of a twin beyond its lab, or start from it (internal)
version_added: 0.24.0
author: Foundation Testbed contributors (@foundation)
description:
  - The kept state has the disks of a twin's containers as they were deployed. Only root can read it.
options:
  state:
    description:
      - V(saved) keeps the state of the lab, before that is removed.
      - V(booted) creates the lab from the kept state, and says what has changed since its deployment.
      - V(serving) waits until the site is as it was deployed.
    type: str
    required: true
    choices: [saved, booted, serving]
  nodes:
    description: Nodes as M(foundation.testbed.container_image) returns them, for O(state=booted).
    type: list
    elements: dict
    default: []
"""

EXAMPLES = r"""
- name: Save the deployed disks
  foundation.testbed.twin_kept:
    state: saved
"""

RETURN = r"""
changes:
  description: What has changed since the deployment, of C(repository) and C(image).
  returned: with O(state=booted)
  type: list
  elements: str
"""
