# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Shared documentation of all fault modules."""

from __future__ import annotations


class ModuleDocFragment:
    """Options and attributes of the fault modules."""

    DOCUMENTATION = r"""
options:
  testbed_id:
    description:
      - Name of the testbed. The module refuses any host that is not enrolled in it.
      - Defaults to the inventory variable C(testbed_id).
    type: str
  state:
    description:
      - C(present) starts the fault now. It ends by itself after O(for), even if the controller dies or the
        connection is lost.
      - C(absent) reverts it now. On a node without the fault nothing is changed.
    type: str
    choices: [present, absent]
    default: present
  for:
    description:
      - How long it lasts, such as C(30s) or C(2min); at most C(6h). Required with O(state=present).
    type: str
  id:
    description:
      - Name of the fault, which O(state=absent) refers to. Defaults to the fault type.
      - A lower-case letter, then at most 20 lower-case letters, digits or hyphens.
      - Starting the same fault again while it is active changes nothing. A different fault with the same name
        is refused.
    type: str
  seed:
    description: Seed of all random choices, the same on all hosts.
    type: int
    default: 1
attributes:
  check_mode:
    description: Checks whether the node supports the fault, reports what would be done, and changes nothing.
    support: full
  diff_mode:
    description: There is nothing to compare.
    support: none
seealso:
  - module: foundation.testbed.fault_info
  - module: foundation.testbed.heal
author: Foundation Testbed contributors (@foundation)
version_added: 0.2.0
"""

    MAX_DOWN = r"""
options:
  max_down:
    description:
      - Most hosts of the play that may be out of service at once; a fault that takes down more is refused.
        By default the cluster's C(partition_tolerance).
    type: int
"""
