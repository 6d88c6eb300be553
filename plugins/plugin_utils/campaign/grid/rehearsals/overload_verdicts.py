# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What gave way in an overload, and whether the site has recovered. Pure.

Hosts are not trusted.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Annotated, NamedTuple

from pydantic import BaseModel, Field

from .....module_utils.services import short_name
from ....diagnosis.places import first_few, origin_line
from ....records.judgement import DIES_OF_OVERLOAD, STAYS_OVERLOADED
from ....records.origins import Origin
from ....records.rehearsal import Item, Status
from ....records.site_map import MAX_ENTRIES, Figure, Text
from ....report.words import took

NAME = "overload"
LEAST_IDLE = 0.1
"""A machine with less idle time than this is the limit itself."""
LONG_QUEUE = 20
FULL_CORE = 0.85
_LIMITS = {
    "connections": r"too many (?:clients|connections)|worker_connections|number of clients|slots are",
    "workers": r"max_children|MaxRequestWorkers|can't start new thread|listen queue .* full",
    "open files": r"too many open files",
}


class Step(BaseModel):
    """The rate at which the site has failed, or at which the generator `is_late`."""

    rate: Figure
    is_late: bool
    idle: Figure
    has_ended: bool
    error: Text = ""
    """The most frequent one."""


class UnitStrain(BaseModel):
    """One unit."""

    is_up: bool
    failures: Figure
    """Its unclean exits, which only systemd counts. A worker may also end on purpose, after so many jobs."""
    restarts: Figure
    waiting: Figure
    """The connections that it has yet to accept, and all that have found its queue full."""
    held: Figure
    """Those from within the site that it has accepted, less those that it has opened."""
    cpu_s: Annotated[dict[Text, Figure], Field(max_length=10 * MAX_ENTRIES)]


class Strain(BaseModel):
    """One look at a host."""

    at_s: Figure
    units: Annotated[dict[Text, UnitStrain], Field(max_length=MAX_ENTRIES)]
    memory_kills: Figure
    bans: Figure
    """How often its firewall names the load's sender."""


Strains = Mapping[str, Strain]


@dataclass(frozen=True)
class Overload:
    """The hosts `before` an overload, twice `during` it, and `after` the wait for the site."""

    step: Step
    before: Strains
    during: tuple[Strains, Strains]
    after: Strains
    back_s: float | None
    """From the end of the overload until the site served; None if it did not within `waited_s`."""
    waited_s: float
    journals: Mapping[tuple[str, str], Sequence[str]] = field(default_factory=dict)
    """The last lines of each unit, by host and unit."""


class Limit(NamedTuple):
    """What has run out, such as `workers`, in which unit, and how that shows."""

    what: str
    host: str
    unit: str
    evidence: str

    @property
    def words(self) -> str:
        """It in a few words."""
        return f"the {self.what} of {short_name(self.unit) or self.host}"


def limits_in(overload: Overload) -> Iterator[Limit]:
    """Yield what has run out, the clearest first."""
    for host, after in overload.after.items():
        if after.memory_kills > overload.before[host].memory_kills:
            yield Limit("memory", host, "", f"The kernel has killed a process on {host}.")
    for (host, unit), lines in overload.journals.items():
        for what, pattern in _LIMITS.items():
            if any(re.search(pattern, line, re.IGNORECASE) for line in lines):
                yield Limit(what, host, unit, f"{short_name(unit)} on {host} says so in its log.")
    first, second = overload.during
    units = [(host, unit, state) for host, strain in second.items() for unit, state in strain.units.items()]
    for host, unit, state in sorted(units, key=lambda one: -one[2].waiting):
        if state.waiting >= overload.before[host].units.get(unit, state).waiting + LONG_QUEUE:
            yield Limit("workers", host, unit, f"It did not accept its connections fast enough on {host}.")
    for host, unit, state in units:
        earlier = first[host].units.get(unit, state).cpu_s
        used_s = max((cpu_s - earlier.get(pid, cpu_s) for pid, cpu_s in state.cpu_s.items()), default=0.0)
        if used_s > FULL_CORE * (second[host].at_s - first[host].at_s) > 0:
            yield Limit("processor", host, unit, f"One of its processes used a whole core on {host}.")
    for host, unit, state in sorted(units, key=lambda one: -one[2].held):
        if state.held >= overload.before[host].units.get(unit, state).held + LONG_QUEUE:
            yield Limit("capacity", host, unit, f"{state.held:.0f} connections had piled up in it on {host}.")


def dead_units(overload: Overload) -> Iterator[tuple[str, str]]:
    """Yield the units that ran before, and have died since, with their hosts."""
    for host, before in overload.before.items():
        after = overload.after[host]
        for unit, earlier in before.units.items():
            now = after.units.get(unit, earlier)
            was_killed = now.restarts > earlier.restarts and after.memory_kills > before.memory_kills
            if earlier.is_up and (not now.is_up or now.failures > earlier.failures or was_killed):
                yield host, unit


def overload_verdict(overload: Overload, origins: Sequence[Origin]) -> tuple[Item, str]:
    """Return the item of an overload, and its words. Only the recovery and a dead unit are judged."""
    step = overload.step
    limit = next(limits_in(overload), None)
    other_limit = _limit_of_twin(step)
    rate = f"{float(f'{step.rate:.2g}'):,.0f}/s"
    if other_limit:
        story = f"{other_limit} gave way first, at {rate}"
    else:
        story = f"{limit.words if limit else 'the site'} gave way at {rate} in this twin"
    why = [limit.evidence] if limit and not other_limit else []
    why += [f"Most failed requests had: {step.error}."] if step.error else []
    item = Item(name=NAME, status=Status.PASSED, sentence="")

    def verdict(ending: str, **fields: object) -> tuple[Item, str]:
        sentence = f"{story[0].upper()}{story[1:]}; {ending}."
        return Item.model_validate(item.model_dump() | {"sentence": sentence, **fields}), f"{story}; {ending}"

    if _turns_sender_away(overload, limit):
        sentence = f"A rate limit or a ban may have turned the one address of the load away ({step.error})."
        return Item(name=NAME, status=Status.NOT_CHECKED, sentence=sentence), f"turned away at {rate}"
    host, unit = next(dead_units(overload), ("", ""))
    # A watchdog may end a unit that only the machine has starved, but the site must recover from anything.
    if unit and not (other_limit and overload.back_s is not None):
        name = short_name(unit)
        return verdict(
            f"{name} died on {host}",
            status=Status.FAILED, kind=DIES_OF_OVERLOAD, title=f"{name} dies under overload", hosts=[host],
            why=why, where=_places(host, unit, origins),
        )  # fmt: skip
    if overload.back_s is None:
        where = _places(limit.host, limit.unit, origins) if limit and limit.unit else []
        return verdict(
            f"it still failed {took(overload.waited_s)} after the overload",
            status=Status.FAILED, kind=STAYS_OVERLOADED, title="The site does not recover from overload",
            why=why, where=where,
        )  # fmt: skip
    if other_limit:
        sentence = f"{other_limit.capitalize()} gave way before the site did."
        return Item(name=NAME, status=Status.NOT_CHECKED, sentence=sentence), story
    return verdict(f"back in {took(overload.back_s)}")


def _limit_of_twin(step: Step) -> str:
    if step.idle < LEAST_IDLE:
        return "this machine"
    return "the generator" if step.is_late else ""


def _turns_sender_away(overload: Overload, limit: Limit | None) -> bool:
    """Return whether a ban or a rate limit explains the failures. nginx answers 503 for the latter."""
    error = overload.step.error
    if overload.back_s is None:
        is_banned = any(after.bans > overload.before[host].bans for host, after in overload.after.items())
    else:
        is_banned = error == "status 503" and limit is None and not _limit_of_twin(overload.step)
    return is_banned or error in ("status 403", "status 429")


def _places(host: str, unit: str, origins: Sequence[Origin]) -> list[str]:
    """Return the tasks that have written a file with the unit's name in its path."""
    name = re.split(r"[^A-Za-z0-9]", unit)[0]
    written = (origin for origin in origins if origin.host == host and origin.verb == "wrote")
    return first_few(origin_line(origin) for origin in written if name in origin.name)
