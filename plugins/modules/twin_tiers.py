#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: twin_tiers
short_description: Propose the tiers of a twin (internal)
version_added: 0.17.0
author: Foundation Testbed contributors (@foundation)
description:
  - Finds the services that run because of the user's playbooks, and groups them by the user's groups.
  - Writes them into C(system.yml) if its C(units) is still the line that C(testbed new) wrote.
  - Otherwise changes nothing, and names the services that no tier lists and the units that do not exist.
"""

EXAMPLES = r"""
- name: Propose tiers
  foundation.testbed.twin_tiers:
"""
