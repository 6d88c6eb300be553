# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Print this host's failed and restarting units with their last log lines, and the limits it cannot raise.

Usage: python3 - SECONDS < failed_units.py, where SECONDS is how long ago the deployment began.
A host gets this file's text, so it imports nothing of the testbed. Each line of the output is a JSON object.
"""

from __future__ import annotations

import json
import resource
import subprocess
import sys
import time
from collections.abc import Mapping, Sequence
from typing import Any

LIMITS = ("NOFILE", "MEMLOCK", "NPROC")
PROPERTIES = ("Id", "ActiveState", "SubState", "NRestarts", "StateChangeTimestampMonotonic")
MAX_UNITS = 10
ENTRIES_READ = 200
PROGRAM_LINES = 10
SYSTEMD_LINES = 4
MAX_LINE_CHARACTERS = 300


def parse_units(shown: str, began_us: int) -> list[dict[str, Any]]:
    """Return the units in the output of `systemctl show` that are in trouble, the latest first. Pure."""
    units = []
    for paragraph in shown.split("\n\n"):
        values = dict(line.split("=", 1) for line in paragraph.splitlines() if "=" in line)
        changed_us = int(values.get("StateChangeTimestampMonotonic", 0))
        is_recent = changed_us >= began_us
        is_failed = values.get("ActiveState") == "failed"
        # Between two crashes, a unit in a restart loop looks as if it ran.
        has_restarted = is_recent and values.get("NRestarts", "0") != "0"
        if is_failed or has_restarted or values.get("SubState", "").startswith("auto-restart"):
            soft_limits = {name: values.get(f"Limit{name}Soft", "0") for name in LIMITS}
            unit = {
                "name": values["Id"],
                "is_failed": is_failed,
                "is_recent": is_recent,
                "soft_limits": {name: _limit(text) for name, text in soft_limits.items()},
            }
            units.append((changed_us, unit))
    units.sort(key=lambda pair: pair[0], reverse=True)
    return [unit for _changed_us, unit in units]


def _limit(text: str) -> int:
    return int(text) if text.isdecimal() else sys.maxsize


def last_lines(entries: Sequence[Mapping[str, Any]], began_us: int) -> list[str]:
    """Return the last lines among a unit's journal entries. Pure.

    The program and systemd each have a share, as systemd's lines about a restart loop would hide the cause.
    Lines from before the deployment count only if there are no others: their cause may have been fixed.
    """
    recent = [entry for entry in entries if int(entry["__MONOTONIC_TIMESTAMP"]) >= began_us]
    entries = recent or entries
    by_systemd = [index for index, entry in enumerate(entries) if entry.get("_PID") == "1"]
    by_program = [index for index, entry in enumerate(entries) if entry.get("_PID") != "1"]
    chosen = sorted(by_program[-PROGRAM_LINES:] + by_systemd[-SYSTEMD_LINES:])
    return [_text(entries[index].get("MESSAGE"))[:MAX_LINE_CHARACTERS] for index in chosen]


def _text(message: Any) -> str:
    """Return a message as text; the journal gives one with control characters as a list of bytes."""
    if isinstance(message, list) and all(isinstance(byte, int) for byte in message):
        return bytes(message).decode(errors="replace")
    return str(message or "")


def ceilings() -> dict[str, int]:
    """Return the hard limits that not even root can raise here. That takes CAP_SYS_RESOURCE."""
    fixed = {}
    for name in LIMITS:
        kind = getattr(resource, f"RLIMIT_{name}")
        _soft, hard = resource.prlimit(1, kind)  # every unit descends from this process
        if hard == resource.RLIM_INFINITY:
            continue
        try:
            resource.setrlimit(kind, (hard, hard + 1))
        except (ValueError, OSError):
            fixed[name] = hard
    return fixed


def _output(*command: str) -> str:
    return subprocess.run(command, capture_output=True, text=True, errors="replace", check=False).stdout


def main(elapsed_s: float) -> None:
    """Print the limits, and then each unit."""
    began_us = int((time.monotonic() - elapsed_s) * 1e6)
    print(json.dumps({"ceilings": ceilings()}), flush=True)
    properties = ",".join([*PROPERTIES, *(f"Limit{name}Soft" for name in LIMITS)])
    patterns = ("*.service", "*.socket", "*.mount", "*.swap")
    shown = _output("systemctl", "show", f"--property={properties}", *patterns)
    _output("journalctl", "--sync")
    for unit in parse_units(shown, began_us)[:MAX_UNITS]:
        journal = _output(
            *("journalctl", "--boot", f"--unit={unit['name']}", f"--lines={ENTRIES_READ}"),
            *("--all", "--output=json", "--output-fields=MESSAGE,_PID"),
        )
        entries = [json.loads(line) for line in journal.split("\n") if line.startswith("{")]
        print(json.dumps({**unit, "lines": last_lines(entries, began_us)}), flush=True)


if __name__ == "__main__":
    main(float(sys.argv[1]))
