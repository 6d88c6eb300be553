# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The exits and the logs of the programs under supervisor during a run.

A program's log files have no times, and supervisord may delete them when it starts. So the agent copies their
lines to the run's folder as they come.
"""

from __future__ import annotations

import contextlib
import fcntl
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from ..linux import supervisor_config, supervisor_logs, supervisor_programs
from ..linux.container_units import result_of
from ..linux.files import read_json, write_json
from ..run_clock import RunClock

ASK_AGAIN_S = 5.0
"""The paths of a program's logs are kept for so long, as they change only with its supervisord."""

_paths: dict[str, tuple[float, Sequence[str]]] = {}


def exits(units: Sequence[str], clock: RunClock, since_s: float) -> Iterator[dict[str, Any]]:
    """Yield how the programs among some units have ended, in the form of `unit_exits.exits_in`."""
    own = [one.definition for one in supervisor_programs.named(units).values()]
    for daemon in {one.daemon for one in own}:
        by_name = {one.name: one.unit for one in own if one.daemon == daemon}
        with contextlib.suppress(OSError):  # an exit that is missed shows as unrecorded
            for end in supervisor_logs.ends(daemon, clock.wall_ns(since_s)):
                if end.name in by_name:
                    yield {
                        "unit": by_name[end.name],
                        "invocation": f"{end.name}-{end.wall_ns}",
                        "at_s": round(clock.now_s() - (time.time_ns() - end.wall_ns) / 1e9, 6),
                        "wall_ns": end.wall_ns,
                        "asked": end.was_asked,
                        "result": result_of(end.status),
                        **({"code": "exited", "status": end.status} if end.status else {}),
                    }


def starter_of(unit: str) -> str:
    """Return the unit of a program's supervisord; empty if the program is unknown."""
    return next((one.daemon.unit for one in supervisor_config.definitions() if one.unit == unit), "")


def copy_log(logs: Path, unit: str) -> None:
    """Add a program's new lines to its copy in a folder, each with its time; raises OSError.

    The first call only notes where the files end.
    """
    logs.mkdir(exist_ok=True)
    paths = _paths_of(unit)
    bookmark = logs / f"{unit}.json"
    with (logs / unit).open("ab") as copy:
        fcntl.flock(copy, fcntl.LOCK_EX)  # the run may be collected while its agent still follows
        before = None
        with contextlib.suppress(ValueError):  # after a power cut
            before = read_json(bookmark)
        positions = dict(before or {})
        if before is None:
            supervisor_logs.skip_to_end(paths, positions)
        for at_ns, line in supervisor_logs.new_lines(paths, positions):
            copy.write(b"%019d %s\n" % (at_ns, line.rstrip(b"\n")))
        copy.flush()
        if positions != before:
            write_json(bookmark, positions, durable=before is None)


def _paths_of(unit: str) -> Sequence[str]:
    asked_s, paths = _paths.get(unit, (0.0, ()))
    if time.monotonic() - asked_s > ASK_AGAIN_S or not (paths and all(Path(path).exists() for path in paths)):
        program = supervisor_programs.named([unit]).get(unit)
        paths = program.logs if program else ()
        _paths[unit] = (time.monotonic(), paths)
    return paths
