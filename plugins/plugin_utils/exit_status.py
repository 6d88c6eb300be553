# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Deprecated path of `inputs/exit_status.py`."""

from ..module_utils.moved import forward
from .inputs import exit_status

__getattr__ = forward(__name__, exit_status)
