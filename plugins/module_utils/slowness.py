# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How slow a virtual machine is, and how much longer the agent waits there.

The measure is the time that Python takes to start and to import asyncio, while the other machines of the lab
do the same. The provider takes it after a boot; other hosts have none.
"""

from __future__ import annotations

from pathlib import Path

RECORD = Path("/etc/foundation-testbed-slowness")
USUAL_START_S = 1.0
"""The agent's waits are long enough for a machine that is this slow."""
MAX_FACTOR = 8.0
"""With more, the controller would give up before the agent does."""


def factor_of(start_s: float) -> float:
    """Return by how much waits are stretched on a machine that starts Python in `start_s`. Pure."""
    return min(max(1.0, start_s / USUAL_START_S), MAX_FACTOR)


def scaled(wait_s: float) -> float:
    """Return a wait for one of the testbed's own processes, as long as this host needs it."""
    try:
        return wait_s * factor_of(float(RECORD.read_text(encoding="ascii")))
    except (OSError, ValueError):
        return wait_s
