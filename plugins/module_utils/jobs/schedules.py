# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read a schedule of cron as its author means it. Pure.

Daemons differ on what they take: `22-2`, `mon-sun`, `tuesday` and `0/5` are clear to a reader, but Debian's
cron never starts them. So a schedule also says whether it is plain, which means that all daemons agree on it.
"""

from __future__ import annotations

import datetime
import re
from collections.abc import Iterator
from typing import NamedTuple, Optional

NICKNAMES = {
    "@yearly": "0 0 1 1 *",
    "@annually": "0 0 1 1 *",
    "@monthly": "0 0 1 * *",
    "@weekly": "0 0 * * 0",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@hourly": "0 * * * *",
}
MONTHS = "january february march april may june july august september october november december"
WEEKDAYS = "sunday monday tuesday wednesday thursday friday saturday"
FIRST_DAY = datetime.date(2001, 1, 1)
CALENDAR_DAYS = 28 * 365 + 7
"""After 28 years, the dates fall on the same weekdays again."""
EVERY_MINUTE = "starts in every minute of an hour, 60 times in a row"
MINUTES_OF_A_DAY = 24 * 60
_PART = re.compile(r"(?:\*|(?P<first>\w{1,9})(?:-(?P<last>\w{1,9}))?)(?:/(?P<step>\d{1,9}))?", re.ASCII)


class _Scale(NamedTuple):
    """The values that one of the five fields can have, and their names from the lowest on."""

    lowest: int
    highest: int
    names: str = ""


_SCALES = (_Scale(0, 59), _Scale(0, 23), _Scale(1, 31), _Scale(1, 12, MONTHS), _Scale(0, 7, WEEKDAYS))


class Field(NamedTuple):
    """The values that one field of a schedule selects."""

    values: frozenset[int]
    is_plain: bool
    has_star: bool
    """Whether it begins with `*`."""
    backward_ranges: tuple[str, ...]
    """Its parts such as `22-2`. cron counts only upwards, so they select nothing."""


class Schedule(NamedTuple):
    """The five fields of a line of cron. Sunday is 0 or 7."""

    minutes: Field
    hours: Field
    days: Field
    months: Field
    weekdays: Field

    @property
    def is_plain(self) -> bool:
        """Whether every cron reads it in the same way."""
        return all(field.is_plain for field in self)

    def dates(self) -> Iterator[datetime.date]:
        """Yield the dates on which it fires, in one whole cycle of the calendar."""
        weekdays = {weekday % 7 for weekday in self.weekdays.values}
        needs_both = self.days.has_star or self.weekdays.has_star
        for number in range(CALENDAR_DAYS):
            date = FIRST_DAY + datetime.timedelta(number)
            matches = (date.day in self.days.values, date.isoweekday() % 7 in weekdays)
            if date.month in self.months.values and (all(matches) if needs_both else any(matches)):
                yield date


def read_schedule(text: str) -> Optional[Schedule]:
    """Return a schedule of five fields, or one such as `@daily`; None if it means nothing, as `@reboot`."""
    words = NICKNAMES.get(text, text).lower().split()
    if len(words) != len(_SCALES):
        return None
    try:
        return Schedule(*map(_read_field, words, _SCALES))
    except ValueError:
        return None


def _read_field(text: str, scale: _Scale) -> Field:
    values: set[int] = set()
    is_plain = True
    backward_ranges = []
    for part in text.split(","):
        match = _PART.fullmatch(part)
        if match is None:
            raise ValueError(part)
        is_open_ended = match["first"] and match["step"] and not match["last"]
        first = _read_value(match["first"], scale) if match["first"] else scale.lowest
        last = _read_value(match["last"], scale) if match["last"] else first
        if is_open_ended or not match["first"]:
            last = scale.highest
        span = list(range(first, last + 1))
        if first > last:
            backward_ranges.append(part)
            span = [*range(first, scale.highest + 1), *range(scale.lowest, last + 1)]
        values.update(span[:: int(match["step"] or 1)])  # a step of 0 raises ValueError
        has_long_name = re.search("[a-z]{4}", part)
        if is_open_ended or has_long_name or first > last:
            is_plain = False
    return Field(frozenset(values), is_plain, text.startswith("*"), tuple(backward_ranges))


def _read_value(word: str, scale: _Scale) -> int:
    if word.isdecimal() and scale.lowest <= int(word) <= scale.highest:
        return int(word)
    for value, name in enumerate(scale.names.split(), scale.lowest):
        if len(word) >= 3 and name.startswith(word):
            return value
    raise ValueError(word)


def why_never_due(text: str) -> str:
    """Return why a schedule that cron takes without a complaint never fires; empty if it does, or may."""
    schedule = read_schedule(text)
    if schedule is None:
        return ""
    is_either_day = not (schedule.days.has_star or schedule.weekdays.has_star)
    for field, word in zip(schedule, text.split()):
        has_alternative = is_either_day and (field is schedule.days or field is schedule.weekdays)
        if len(field.backward_ranges) == len(word.split(",")) and not has_alternative:
            return f"cron counts only upwards, so {word} selects nothing"
    return "" if any(schedule.dates()) else f"no date fits {text}"


def flaw_of(text: str) -> str:
    """Return what is surely not meant in a schedule, as a clause with the job as its subject."""
    schedule = read_schedule(text)
    if schedule is None:
        return ""
    if backward := [part for field in schedule for part in field.backward_ranges]:
        return f"does not run in {backward[0]}, as cron counts only upwards"
    hours = schedule.hours.values
    has_only_single_hours = not any((hour + 1) % 24 in hours for hour in hours)
    if text.split()[0] == "*" and has_only_single_hours:
        return f"{EVERY_MINUTE}, as its schedule {text} names no minute"
    return ""


def longest_gap_s(*texts: str) -> Optional[int]:
    """Return the most seconds between two starts of some schedules together; None if none ever fires."""
    minutes_by_day: dict[int, frozenset[int]] = {}
    for schedule in filter(None, map(read_schedule, texts)):
        own = frozenset(60 * hour + one for hour in schedule.hours.values for one in schedule.minutes.values)
        for date in schedule.dates() if own else ():
            others = minutes_by_day.get(date.toordinal())
            minutes_by_day[date.toordinal()] = own | others if others else own
    if not minutes_by_day:
        return None
    in_order = {minutes: sorted(minutes) for minutes in set(minutes_by_day.values())}
    gaps = [later - earlier for times in in_order.values() for earlier, later in zip(times, times[1:])]
    days = [(day, in_order[minutes_by_day[day]]) for day in sorted(minutes_by_day)]
    days.append((days[0][0] + CALENDAR_DAYS, days[0][1]))
    for (day, times), (next_day, next_times) in zip(days, days[1:]):
        gaps.append((next_day - day) * MINUTES_OF_A_DAY + next_times[0] - times[-1])
    return 60 * max(gaps)
