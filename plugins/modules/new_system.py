#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: new_system
short_description: Write a small working system into your project
description:
  - Writes a role, an inventory and a scenario into the current folder of the controller, and an
    C(ansible.cfg) if there is none. It never replaces a file.
  - The files link their schemas for editors, which it copies into C(.testbed-schemas/).
version_added: 0.2.0
author: Foundation Testbed contributors (@foundation)
options:
  name:
    description: Name of the system.
    type: str
    required: true
  template:
    description: A system of the gallery to start with, such as V(patroni), with its scenarios.
    type: str
    version_added: 0.6.0
  compose:
    description: A Compose file and its overrides, whose services become the nodes.
    type: list
    elements: str
    default: []
    version_added: 0.7.0
  profiles:
    description: Profiles of the Compose file to switch on.
    type: list
    elements: str
    default: []
    version_added: 0.7.0
  copy_from:
    description: Paths outside the Compose file's folder that bind mounts may copy to the nodes.
    type: list
    elements: str
    default: []
    version_added: 0.7.0
  load:
    description: A shell command that is the load of the Compose file's services, which then need no client.
    type: str
    version_added: 0.13.0
  build:
    description: Whether to build the images of services with C(build) first, with Docker, Podman or Buildah.
    type: bool
    default: false
    version_added: 0.13.0
"""

EXAMPLES = r"""
- name: Start with an example
  foundation.testbed.new_system:
    name: kv
"""
