# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Name the holders of locks. Jepsen's histories only say which process acquired or released one."""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any

from .calls import Call

_NUMBER = re.compile(r"0|[1-9][0-9]{0,8}")


def with_holders(calls: Sequence[Call]) -> Iterator[Call]:
    """Name each holder after its process and the line on which it acquired the lock.

    A thread releases the lock for a holder that certainly has it, else for the last one that may have it.
    """
    if all(isinstance(call.process, str) and _NUMBER.fullmatch(call.process) for call in calls):
        calls = [replace(call, process=int(call.process)) for call in calls]
    threads = thread_count(calls)
    certain: dict[Any, str] = {}
    possible: defaultdict[Any, list[str]] = defaultdict(list)
    counts = Counter[str]()
    for call in calls:
        if call.sent is not None:
            yield call
            continue
        place = call.key, call.process % threads if isinstance(call.process, int) else call.process
        holder = f"{call.process}/{call.line}"
        counts[holder] += 1
        holder += f".{counts[holder]}" * (counts[holder] > 1)  # a line of JSON may have all events
        if call.f == "release":
            holder = certain.get(place) or next(reversed(possible[place]), holder)
        if call.outcome != "fail":
            if call.f == "release":
                certain.pop(place, None)
                possible[place] = [one for one in possible[place] if one != holder]
            if call.outcome == "info":
                possible[place].append(holder)
            elif call.f == "acquire":
                certain[place] = holder
        yield replace(call, sent=holder)


def thread_count(calls: Sequence[Call]) -> int:
    """Return the number of Jepsen's threads. After an `info`, a thread adds it to its process number."""
    began: dict[int, int] = {}
    crashed: dict[int, int] = {}
    for call in calls:
        if isinstance(call.process, int):
            began.setdefault(call.process, call.invoke_ns)
            crashed.pop(call.process, None)
            if call.outcome == "info" and call.complete_ns is not None:
                crashed[call.process] = call.complete_ns
    first, last = min(began, default=0), max(began, default=0)

    def fits(count: int) -> bool:
        later = ((process, time_ns) for process, time_ns in began.items() if process >= first + count)
        return all(crashed.get(process - count, time_ns) < time_ns for process, time_ns in later)

    return next(filter(fits, sorted(last - one for one in crashed if one < last)), last - first + 1)
