# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Deprecated path of `judge/criteria.py`."""

from ..module_utils.moved import forward
from .judge import criteria

__getattr__ = forward(__name__, criteria)

# Also those of the workloads; `all_criteria()` replaces this table.
CRITERIA = criteria.all_criteria()
