# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How the runs of services ended, from systemd's own entries in the journal.

An entry counts only if the journal saw it come from PID 1, and only its fields are read, never its text. So
nothing that a server prints can forge or hide an exit.
"""

from __future__ import annotations

import contextlib
import os
from collections.abc import Generator, Iterable, Sequence
from pathlib import Path
from typing import Any

from . import journal
from .journal import Entry

# The ids of systemd's messages, from sd-messages.h.
PROCESS_EXIT = "98e322203f7a4ed290d09fe03c09fe15"
SUCCESS = "7ad2d189f7e94e70a38c781354912448"
FAILURE = "d9b373ed55a64feb8242e02dbe79a49c"
ENDS = (SUCCESS, FAILURE)
STOPPING = "de5b426a63be47a7b6ac3eaac82e2f6f"
STOPPED = "9d1aaa27d60140bd96365438aad20286"
FIELDS = "MESSAGE_ID,UNIT,INVOCATION_ID,COMMAND,EXIT_CODE,EXIT_STATUS,UNIT_RESULT,_SOURCE_REALTIME_TIMESTAMP"
INVOCATIONS = Path("/run/systemd/units")


def invocations() -> dict[str, str]:
    """Return the id of the present run of each running unit."""
    ids = {}
    for link in INVOCATIONS.glob("invocation:*"):
        with contextlib.suppress(OSError):  # it has just ended
            ids[link.name.partition(":")[2]] = os.readlink(link)  # noqa: PTH115
    return ids


def newest_first(units: Sequence[str]) -> Generator[Entry, None, None]:
    """Yield systemd's entries on some units; raises OSError or ValueError if the journal cannot be read.

    They are not selected by their time, as a fault may have set the clock.
    """
    return journal.entries(FIELDS, ["--reverse", "_PID=1", *(f"UNIT={unit}" for unit in units)])


def exits_in(entries: Iterable[Entry]) -> list[dict[str, Any]]:
    """Return how each run of a unit ended, from entries in their order, each with its `t_s`. Pure.

    `code` and `status` are missing if systemd found the end clean, or never had a main process. `asked` means
    that systemd had been told to stop the unit.
    """
    exits: dict[tuple[Any, Any], dict[str, Any]] = {}
    stopping = set()
    for entry in entries:
        run, kind = (entry.get("UNIT"), entry.get("INVOCATION_ID")), entry.get("MESSAGE_ID")
        is_main = kind == PROCESS_EXIT and entry.get("COMMAND") == "ExecStart"
        if kind == STOPPING:
            stopping.add(run)
        elif is_main or kind in ENDS:
            when = {"at_s": entry["t_s"], "wall_ns": int(entry["__REALTIME_TIMESTAMP"]) * 1000}
            one = exits.setdefault(
                run, {"unit": run[0], "invocation": run[1], **when, "asked": run in stopping}
            )
            if is_main:
                one.update(code=entry.get("EXIT_CODE"), status=int(entry.get("EXIT_STATUS", 0)))
            else:
                one["result"] = entry.get("UNIT_RESULT", one.get("result", "success"))
    return list(exits.values())
