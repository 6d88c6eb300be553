# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The engine: the life of a run, from its plan to its records. It imports no Ansible; start at `life.py`."""

from __future__ import annotations
