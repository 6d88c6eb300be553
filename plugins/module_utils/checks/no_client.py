# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What stands in for the client of a system without one: a node is healthy while its units run."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ..linux import processes


def adapter(units: Sequence[str]) -> dict[str, Any]:
    """Return the members of a `client.py`."""

    def status() -> dict[str, Any]:
        down = [unit for unit in units if all(each.stopped for each in processes.of_units([unit]))]
        return {"healthy": not down, "error": f"{down[0]} is not running" if down else None}

    return {"status": status, "version": lambda: "unknown"}
