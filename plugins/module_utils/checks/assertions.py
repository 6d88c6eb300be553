# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the assertions that Antithesis's SDKs write to the file in ANTITHESIS_SDK_LOCAL_OUTPUT.

Some SDKs empty that file when they start. So each test command gets a file of its own, and the one of the
container's own processes is read more often than the container can restart. Programs without an SDK
append to `$ANTITHESIS_OUTPUT_DIR/sdk.jsonl`, which is a third file, so that no SDK empties it.
"""

from __future__ import annotations

import contextlib
import json
import os
import stat
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from .sighting import ALWAYS, FOUND, MOST_OUTPUT, NOTHING, SOMETIMES, UNABLE, UNREACHED, Sighting

VARIABLE, SHARED = "ANTITHESIS_SDK_LOCAL_OUTPUT", "local.jsonl"
FOLDER_VARIABLE = "ANTITHESIS_OUTPUT_DIR"
MARK = '"antithesis_assert"'
MOST_BYTES = 32 * 2**20
READABLE = "the output of the SDK can be read"


def sightings_in(text: str) -> Iterator[Sighting]:
    """Yield the assertions in the output of an SDK; a kill may leave its last line unfinished. Pure."""
    *lines, last = text.split("\n")
    for line in (*dict.fromkeys(lines), last):
        for piece in line.split(MARK)[1:]:  # processes may write into each other's lines
            try:
                yield from _sighting(json.JSONDecoder().raw_decode(piece.lstrip(": "))[0])
            except (ValueError, TypeError, KeyError, RecursionError):
                if line is not last:
                    yield Sighting(READABLE, ALWAYS, UNABLE, f"an assertion is damaged: {piece[:200]}")


def _sighting(given: Any) -> Iterator[Sighting]:
    name, kind, must_hit = str(given["message"])[:200], given["assert_type"], given["must_hit"]
    rule = {"always": ALWAYS, "sometimes": SOMETIMES, "reachability": SOMETIMES if must_hit else ALWAYS}[kind]
    if not given["hit"]:
        yield Sighting(name, rule, UNREACHED if must_hit else NOTHING)
    elif kind == "reachability" or bool(given["condition"]) == (rule == SOMETIMES):
        evidence = {key: given[key] for key in ("details", "location") if given.get(key)}
        yield Sighting(name, rule, FOUND, json.dumps(evidence, ensure_ascii=False)[:MOST_OUTPUT])
    else:
        yield Sighting(name, rule, NOTHING)


class Output:
    """The file of an SDK, in a folder that the container can write to."""

    def __init__(self, path: Path):
        self._path, self._stamp = path, (0, 0)

    def read(self) -> list[Sighting]:
        """Return one sighting for each result of each assertion; none if the file has not changed."""
        with contextlib.suppress(FileNotFoundError):
            try:
                return list({each[:3]: each for each in reversed([*sightings_in(self._text())])}.values())
            except ValueError as error:
                return [Sighting(READABLE, ALWAYS, UNABLE, str(error))]
        return []

    def _text(self) -> str:
        status = self._path.lstat()
        before, self._stamp = self._stamp, (status.st_mtime_ns, status.st_size)
        if not stat.S_ISREG(status.st_mode) or status.st_size > MOST_BYTES:
            raise ValueError(f"it is no plain file of at most {MOST_BYTES >> 20} MiB")
        if before == self._stamp:
            return ""
        with os.fdopen(os.open(self._path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK), "rb") as file:
            return file.read(MOST_BYTES).decode(errors="replace")
