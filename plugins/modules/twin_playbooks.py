#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: twin_playbooks
short_description: Run the user's playbooks on a twin (internal)
version_added: 0.17.0
author: Foundation Testbed contributors (@foundation)
description:
  - Runs the playbooks in C(twin.playbooks) of C(cluster.yml) with the user's own Ansible, inside the seal.
  - Only during this task can the twin download packages, and files from the hosts in C(twin.downloads).
"""

EXAMPLES = r"""
- name: Deploy the site
  foundation.testbed.twin_playbooks:
  run_once: true
"""
