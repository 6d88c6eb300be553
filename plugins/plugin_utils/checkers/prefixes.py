# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the first answer that no valid order can include, by bisection over the prefixes of a history."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Sequence
from dataclasses import replace

from ..records.history import Operation
from .anomaly import ended_ns


def first_wrong(
    operations: Sequence[Operation], is_wrong: Callable[[list[Operation]], bool]
) -> tuple[Operation, list[Operation]]:
    """Return the first answer with which a wrong history is wrong, and the history without later answers.

    Later requests stay, because clocks may be off, and not every promise is about real time.
    """
    answers = sorted((one for one in operations if one.answered), key=ended_ns)
    unanswered = [(id(one), _unanswered(one)) for one in answers]

    def prefix(last: int) -> list[Operation]:
        later = dict(unanswered[last + 1 :])
        return [later.get(id(one), one) for one in operations]

    place = bisect_left(range(len(answers) - 1), True, key=lambda last: is_wrong(prefix(last)))
    return answers[place], prefix(place)


def _unanswered(one: Operation) -> Operation:
    """Return an operation without its answer; a refused one still had no effect."""
    return replace(one, outcome="fail" if one.refused else "info", error=None, refused=False)
