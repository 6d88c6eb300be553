#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: try_client
short_description: Try a system's client against one server
description:
  - Runs on the controller and needs no cluster. Tries single operations, a server that does not answer, no
    server, and each workload with two clients. Fails if the client gets any of them wrong.
  - Writes keys that start with C(trial-) to the server, and leaves them there.
version_added: 0.2.0
author: Foundation Testbed contributors (@foundation)
options:
  system:
    description: Name of the system.
    type: str
    required: true
  server:
    description: Host of the server, with a port if it differs from that in C(system.yml).
    type: str
    default: 127.0.0.1
  timeout_s:
    description: Timeout of an operation, in seconds.
    type: float
    default: 1
"""

EXAMPLES = r"""
- name: Try the client
  foundation.testbed.try_client:
    system: kv
    server: 127.0.0.1:7000
"""
