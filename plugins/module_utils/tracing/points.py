# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The names of crash points, such as `rename wal/*.tmp to wal/*.wal after sync`. Pure."""

from __future__ import annotations

import functools
import re
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from typing import Callable, NamedTuple, Optional

from ..values import quoted

CALLS = ("rename", "link", "unlink", "truncate", "create", "write", "allocate", "mkdir", "sync", "xattr")
# The most points that are listed, files whose last call is remembered, and characters of a file's name.
MOST_POINTS, MOST_FILES, LONGEST_FILE = 200, 10_000, 200

_CALL, _FILE = f"({'|'.join(CALLS)})", r"([^ /][^ ]{0,999})"
_POINT = re.compile(rf"{_CALL} {_FILE}(?: to {_FILE})?(?: after {_CALL})?")
_UUID = re.compile(r"[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}")
_HEX = re.compile(r"(?=.*[0-9])([0-9a-f]+|[0-9A-F]+)")
_WORDS = re.compile(r".{1,5}|([A-Z]?[a-z]{2,}([A-Z][a-z]{2,})*|[A-Z]+)[0-9]*")
# Generated parts that can look like words, and are recognised by their place in a name.
_GENERATED = re.compile(
    r"""(
        (?<=(?<![A-Za-z])tmp) ([a-z0-9_]{8} | [A-Za-z0-9]{6})  # Python's tempfile, and mkstemp
      | ((?<=tmp[._-]) | (?<=temp[._-])) [A-Za-z0-9]{6} (?![^/])  # mkstemp
      | (?<=[._-]) (?=[a-z0-9]*[A-Z]) [A-Za-z0-9]{6} (?![^/])
      | (?<=(?<![^/])_) [a-z0-9]{1,4} (?=[._])  # counters in base 36, as in _1z.cfs
      | (?<=[a-z]_) ([a-z0-9]{1,2} | [0-9][a-z0-9]{2,4}) $  # and in segments_1z
    )(?![A-Za-z0-9])""",
    re.VERBOSE,
)


@functools.lru_cache(maxsize=1024)
def pattern_of(path: str) -> str:
    """Return a path with `*` for numbers and random parts, and `?` for unusual characters."""
    return _plain_pattern_of(_GENERATED.sub("*", _UUID.sub("*", path)))


@functools.lru_cache(maxsize=1024)
def _plain_pattern_of(path: str) -> str:
    """Return the pattern that releases up to 0.19.0 gave a path. It leaves every pattern as it is."""
    pattern = re.sub(r"[A-Za-z0-9]+", _stable_part, _UUID.sub("*", path))
    pattern = re.sub(r"[^A-Za-z_.*$@%+=~/-]", "?", pattern)
    return pattern if len(pattern) <= LONGEST_FILE else re.sub(r"^.[A-Za-z]*", "*", pattern[-LONGEST_FILE:])


def _stable_part(part: re.Match[str]) -> str:
    is_random = _HEX.fullmatch(part[0]) or not _WORDS.fullmatch(part[0])
    return "*" if is_random else re.sub(r"[0-9]+", "*", part[0])


def point_name(
    call: str,
    files: Sequence[str],
    previous: Optional[str] = None,
    pattern: Callable[[str], str] = pattern_of,
) -> str:
    """Return the name of a call on some files; `previous` is the last call on the first file."""
    return f"{call} {' to '.join(map(pattern, files))}" + (f" after {previous}" if previous else "")


def without_previous(name: str) -> str:
    """Return the name of a point without its `after`."""
    return re.sub(rf" after {_CALL}$", "", name)


def parse_point(value: object) -> str:
    """Return the name of a point; raises ValueError."""
    match = _POINT.fullmatch(" ".join(value.split())) if isinstance(value, str) else None
    if not match or (match[1] in ("rename", "link")) != bool(match[3]):
        raise ValueError(
            f"given {quoted(value)}; allowed: a call ({', '.join(sorted(CALLS))}) and a file relative to the "
            "data path, such as 'write wal/*.wal after sync' or 'rename meta.tmp to meta'; `action: trace` "
            "lists them"
        )
    return point_name(match[1], list(filter(None, match.group(2, 3))), match[4], _plain_pattern_of)


class Points:
    """Names and counts the calls of a server, and recognises one `occurrence` of the `wanted` point.

    Without its `after`, the wanted point follows any call. A call that has no effect is not listed in
    `counts`. It can still be wanted, and counts as an occurrence, because stored findings rely on both.
    """

    def __init__(self, wanted: str = "", occurrence: int = 1):
        self._wanted = wanted
        self._occurrence = occurrence
        self._previous: dict[str, str] = {}
        self.counts = Counter[str]()
        self.occurred = 0
        self.chosen: Optional[tuple[str, int]] = None
        """The point and its occurrence, if one of several armed points was chosen."""

    def count(
        self, call: str, files: Sequence[str], has_effect: bool = True, becomes_previous: bool = True
    ) -> bool:
        """Count a call, and return whether the tracer is to act at it."""
        previous = self._previous.get(files[0])
        if becomes_previous:
            self._remember(call, files)
        name = point_name(call, files, previous)
        if has_effect and (name in self.counts or len(self.counts) < MOST_POINTS):
            self.counts[name] += 1
        return self._is_chosen(call, files, previous, has_effect)

    def _remember(self, call: str, files: Sequence[str]) -> None:
        self._previous.pop(files[0], None)
        if call != "unlink":
            self._previous[files[-1]] = call
        if len(self._previous) > MOST_FILES:
            del self._previous[next(iter(self._previous))]

    def _is_chosen(self, call: str, files: Sequence[str], previous: Optional[str], has_effect: bool) -> bool:
        names = (
            point_name(call, files, after, pattern)
            for after in (previous, None)
            for pattern in (pattern_of, _plain_pattern_of)
        )
        if not self._wanted.startswith(call) or self._wanted not in names:
            return False
        self.occurred += 1
        return self.occurred == self._occurrence


class Armed(NamedTuple):
    """The points at which a tracer may act.

    `named` has the first occurrence that counts of some points, or None if none does. Every other point is
    armed if its call is among `calls`. With `needs_previous`, a write or sync is armed only if its name has
    an `after`: the first one on a busy file is most likely another point, whose previous call was missed.
    """

    named: Mapping[str, Optional[int]]
    calls: Collection[str] = ()
    needs_previous: bool = False


class ArmedPoints(Points):
    """Chooses whichever armed point comes first. It numbers the occurrences as `Points` would."""

    def __init__(self, armed: Armed):
        super().__init__()
        self._armed = armed
        self._occurrences = Counter[str]()

    def _is_chosen(self, call: str, files: Sequence[str], previous: Optional[str], has_effect: bool) -> bool:
        name = point_name(call, files, previous)
        if self.chosen or (name not in self._occurrences and len(self._occurrences) > MOST_FILES):
            return False
        self._occurrences.update({name, point_name(call, files)})
        if self._armed.needs_previous and not previous and call in ("write", "sync"):
            return False
        first = self._armed.named.get(name, 1 if call in self._armed.calls else None)
        if not has_effect or first is None or self._occurrences[name] < first:
            return False
        self.chosen = name, self._occurrences[name]
        return True
