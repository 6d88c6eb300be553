# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The filler that clients store beside each value, if a scenario sets `workload.value_size`."""

from __future__ import annotations

import base64
import os
from typing import Any

VALUE_SIZE = "value_size"
"""The key of a generator's program, and the option of its clients, with the filler's length in bytes."""
MAX_VALUE_SIZE = 512 * 1024
"""Half of the largest request that ZooKeeper and NATS accept by default."""


def filler(size: int) -> str:
    """Return so many letters, digits, `-` and `_`. They are random, or servers would compress them away."""
    return base64.urlsafe_b64encode(os.urandom(size * 3 // 4 + 1))[:size].decode()


def with_sized_clients(program: dict[str, Any]) -> dict[str, Any]:
    """Return a generator's program in which each client group has the value size among its options."""
    if not program.get(VALUE_SIZE):
        return program
    size = {VALUE_SIZE: program[VALUE_SIZE]}
    return {
        **program,
        "clients": [{**each, "options": each["options"] | size} for each in program["clients"]],
    }
