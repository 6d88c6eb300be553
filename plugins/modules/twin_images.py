#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: twin_images
short_description: Make the root file systems of a twin's hosts from the user's images (internal)
version_added: 0.28.0
author: Foundation Testbed contributors (@foundation)
description:
  - Fetches each image that C(image.from) names into the cache, and checks it.
  - An image with apt gets what a server needs. Its programs reach only the repositories that are open.
  - In check mode, nothing is fetched or built.
"""

EXAMPLES = r"""
- name: Make hosts of the user's own images
  foundation.testbed.twin_images:
  register: own_images
"""

RETURN = r"""
nodes:
  description: The folders to stack for each host with such an image, topmost first.
  returned: success
  type: dict
"""
