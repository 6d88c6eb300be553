#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: serve_lab
short_description: Apply the faults that a Python program asks for (internal)
description:
  - Runs on the controller for as long as a C(foundation_testbed.Lab) is open, and then reverts its faults.
version_added: 0.13.0
author: Foundation Testbed contributors (@foundation)
options:
  descriptor:
    description: File descriptor of the socket that Ansible has inherited from the program.
    type: int
    required: true
"""

EXAMPLES = r"""
- name: Serve a lab
  foundation.testbed.serve_lab:
    descriptor: 3
"""

RETURN = r""" # """
