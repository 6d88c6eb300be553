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
"""

EXAMPLES = r"""
- name: Fetch the images
  foundation.testbed.oci_images:
"""
