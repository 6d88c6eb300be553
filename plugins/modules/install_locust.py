#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: install_locust
short_description: Install Locust on a host that generates load (internal)
version_added: 0.2.0
description:
  - Downloads pinned versions of Locust and its libraries with the controller's pip, and copies them next to
    the host's agent. The host needs Python 3.11 or newer, but no network.
extends_documentation_fragment: foundation.testbed.node_module
"""

EXAMPLES = r"""
- name: Install Locust
  foundation.testbed.install_locust:
    testbed_id: local
"""
