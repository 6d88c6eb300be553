#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: site_map
short_description: Record who listens and who calls whom (internal)
version_added: 0.25.0
author: Foundation Testbed contributors (@foundation)
description:
  - Watches all nodes for three seconds, and for three more while it sends the load of C(system.yml).
  - C(testbed status --map) prints the result.
options:
  dest:
    description: The file on the controller that gets the map, as JSON.
    type: path
    required: true
"""

EXAMPLES = r"""
- name: Map the site
  foundation.testbed.site_map:
    dest: map.json
"""
