# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Deprecated path of `module_utils/values.py`."""

from .. import values
from ..moved import forward

__getattr__ = forward(
    __name__, values, MAX_LEASE_S="MAX_FAULT_S", parse_lease="parse_fault_duration", shown="quoted"
)
