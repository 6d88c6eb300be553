# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Apply faults to a running lab from Python (docs/guides/pytest.md).

pytest imports this package for every suite, so it imports neither Ansible nor the collection.
"""

from .connection import BadInput, LabError, NotProved
from .lab import Fault, Lab

__all__ = ["BadInput", "Fault", "Lab", "LabError", "NotProved"]
