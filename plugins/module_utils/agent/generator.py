# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The process of one load generator."""

from __future__ import annotations

import asyncio
import os
from pathlib import Path
from typing import Any, Optional

from ..checks.command_load import CommandLoad
from ..checks.system import client_module, warm_up
from ..checks.url_load import generator_class
from ..load import locust
from ..load.hidden_parts import with_whole_url
from ..load.main import run_load
from .checking import Notes
from .recover import ledger_of
from .staging import await_program, read_staged


def generate(folder: str, generator: str) -> int:
    """Run one load generator of the run staged in `folder`."""
    wanted = next(part for part in read_staged(Path(folder))["load"] if part["generator"] == generator)
    if "command" in wanted:
        program = await_program(Path(folder), "load", generator)
        return asyncio.run(command_load(Path(folder), program, wanted).run(resumable="episode" in program))
    adapter = None if "locustfile" in wanted else client_module(wanted["system"])
    for group in wanted["clients"] if adapter else ():
        warm_up(wanted["system"], group["endpoints"], group.get("options"))
    program = await_program(Path(folder), "load", generator)
    if adapter is None:
        command = [*locust.command(), folder, generator]
        os.execvp(command[0], command)
    return run_load(wanted, program["start_wall_ns"], folder, adapter, resumable="episode" in program)


def command_load(
    folder: Path, program: dict[str, Any], wanted: dict[str, Any], written: Optional[dict[str, int]] = None
) -> CommandLoad:
    """Return the generator of a system's own load; one that is resumed has `written` a history already."""
    ledger = ledger_of(folder, program)
    return generator_class(wanted)(
        with_whole_url(wanted), program["checks"], ledger.clock, folder, Notes(ledger).add, written
    )
