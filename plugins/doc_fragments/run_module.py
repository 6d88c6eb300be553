# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Shared documentation of modules that write the records of a run."""

from __future__ import annotations


class ModuleDocFragment:
    """Attributes of modules that write to a run's folder."""

    DOCUMENTATION = r"""
options: {}
attributes:
  check_mode:
    description: It writes into the folder of the run.
    support: none
  diff_mode:
    description: There is nothing to compare.
    support: none
author: Foundation Testbed contributors (@foundation)
"""

    FOLDER = r"""
options:
  folder:
    description: Folder of the run, as M(foundation.testbed.compile) returned it.
    type: path
    required: true
"""
