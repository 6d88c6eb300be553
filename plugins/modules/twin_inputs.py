#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: twin_inputs
short_description: Read the inventory of a twin's site, and unlock its vault (internal)
version_added: 0.17.0
author: Foundation Testbed contributors (@foundation)
description:
  - Runs the user's own C(ansible-inventory), and their scripts for vault passwords. Nothing else of a twin
    runs outside its seal.
  - The lab keeps the inventory and the passwords below C(/run) until it is removed.
"""

EXAMPLES = r"""
- name: Read the site's inventory
  foundation.testbed.twin_inputs:
  run_once: true
"""
