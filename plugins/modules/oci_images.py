#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: oci_images
short_description: Fetch the images of the cluster's systems (internal)
version_added: 0.7.0
author: Foundation Testbed contributors (@foundation)
description:
  - Fetches each image into the controller's cache, and checks that its container can be made from it.
  - No host is changed.
options:
  build:
    description: Whether to build the images of services with C(build) first, with Docker, Podman or Buildah.
    type: bool
    default: false
    version_added: 0.13.0
"""

EXAMPLES = r"""
- name: Fetch the images
  foundation.testbed.oci_images:
"""
