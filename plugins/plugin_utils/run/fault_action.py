# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Deprecated path of `ansible_adapter/fault_action.py`."""

from ...module_utils.moved import forward
from ..ansible_adapter import fault_action

__getattr__ = forward(__name__, fault_action)
