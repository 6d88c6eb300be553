# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The steps of a system's `reset`, and the commands that they stand for."""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from typing import Annotated, Any

from pydantic import BaseModel, BeforeValidator, ConfigDict

from ...module_utils.values import quoted

KILL = "kill"
# The stop comes first, so that systemd does not restart what is killed. Units that are down are no error.
_KILL = "; ".join(
    f'systemctl {verb} "$@"' for verb in ("stop --no-block", "kill -s KILL", "reset-failed", "stop")
)


class InOrder(BaseModel):
    """A command that runs on one node after the other."""

    model_config = ConfigDict(extra="forbid", strict=True)

    in_order: str


def _step(given: Any) -> Any:
    is_ordered = (
        isinstance(given, dict) and list(given) == ["in_order"] and isinstance(given["in_order"], str)
    )
    if not (isinstance(given, str) or is_ordered):
        raise ValueError(f"given {quoted(given)}; allowed: a command, {KILL}, or in_order: COMMAND")
    return given


ResetStep = Annotated[str | InOrder, BeforeValidator(_step)]


def command_of(step: str | InOrder, units: Sequence[str]) -> str:
    """Return the command of a step, for a system with these units."""
    text = step if isinstance(step, str) else step.in_order
    return shlex.join(["sh", "-c", _KILL, KILL, *units]) if text == KILL else text
