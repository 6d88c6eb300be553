# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The units that a cluster manager starts and stops on this host, so that the testbed must not."""

from __future__ import annotations

from ..paths import TIERS
from .files import read_json


def managed_units() -> set[str]:
    """Return the names that `system.yml` has under `managed`."""
    return {unit for part in (read_json(TIERS) or {}).values() for unit in part.get("managed", ())}
