# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The outages and the floating addresses of a run, as in `results.json` (docs/reference/outages.md)."""

from __future__ import annotations

import math

from pydantic import BaseModel

from ...module_utils.words import counted

VAGUE_S = 0.5
"""The length of an outage is given as a range if its bounds are this far apart."""


class Outage(BaseModel):
    """A period in which too many requests failed or were slow."""

    from_s: float
    to_s: float
    proved_s: float
    """The length that the sent requests prove; less than the period's only if users wait for answers."""
    during: list[str] = []
    """The ids of the faults that were active in it."""
    after: str = ""
    """The id of the fault that had ended last, if none was active."""
    began_before: bool = False
    """Whether requests were already failing when the run's first fault came, which is then not the cause."""
    until_heal: bool = False
    until_end: bool = False
    load: str = ""
    """Which requests it hit, if the run has several loads or both kinds of connections."""

    @property
    def length_s(self) -> float:
        """The seconds from its start to its end."""
        return round(self.to_s - self.from_s, 3)

    @property
    def is_vague(self) -> bool:
        """Whether its length is given as a range."""
        return self.length_s - self.proved_s >= VAGUE_S

    @property
    def least_s(self) -> float:
        """The first figure in its `words`."""
        return _rounded_up(self.proved_s if self.is_vague else self.length_s)

    @property
    def is_cut_short(self) -> bool:
        """Whether it might have lasted longer, had the fault or the load gone on."""
        return self.until_heal or self.until_end

    @property
    def words(self) -> str:
        """The length, such as `3.3 s`, `at least 16.0 s` or, for waiting users, `2.0 to 4.1 s`."""
        return self.length_words("at least") + (f" ({self.load})" if self.load else "")

    def length_words(self, at_least: str) -> str:
        """Return the length; `at_least` marks that of an outage that was cut short."""
        length = seconds_words(self.proved_s, self.length_s)
        return f"{at_least} {length}" if self.is_cut_short else length


def seconds_words(least_s: float, most_s: float) -> str:
    """Return a length such as `3.3 s`, or `2.0 to 4.1 s` if its bounds are far apart."""
    most = f"{_rounded_up(most_s):.1f} s"
    return f"{_rounded_up(least_s):.1f} to {most}" if most_s - least_s >= VAGUE_S else most


def _rounded_up(seconds: float) -> float:
    """Round up to a tenth, so that an outage never seems to be within a limit that it broke."""
    return math.ceil(round(seconds * 1000) / 100) / 10


class FaultCost(BaseModel):
    """The longest outage and the failed requests during a fault, and from its end until the next one."""

    during: Outage | None = None
    after: Outage | None = None
    failed: int = 0
    failed_after: int = 0

    @property
    def longest_s(self) -> float:
        """The length of the longer outage; 0 without any."""
        return max((outage.length_s for outage in (self.during, self.after) if outage), default=0.0)

    @property
    def words(self) -> str:
        """The cost, such as `3.3 s, 165 requests failed; after the fault 1.0 s, 50 requests failed`."""
        words = _cost_words(self.during, self.failed)
        if self.after:
            return f"{words}; after the fault {_cost_words(self.after, self.failed_after)}"
        if self.failed_after:  # the first outage may have gone on
            return f"{words}; after the fault, {counted(self.failed_after, 'request')} failed"
        return words


def _cost_words(outage: Outage | None, failed: int) -> str:
    return f"{outage.words if outage else 'none'}, {counted(failed, 'request')} failed"


class ServingAgain(BaseModel):
    """How long a single point of failure took to serve again. The two bounds differ by one look at it."""

    from_s: float
    """When it was left to itself: at a crash or a reboot, or at the end of a lasting fault."""
    least_s: float
    most_s: float | None = None
    """None if it was not back when the load ended."""
    unit: str = ""
    missing: str = ""
    """The unit or the port that came back last, unless the requests failed for longer."""

    @property
    def words(self) -> str:
        """The time, such as `back in 1.2 s`."""
        if self.most_s is None:
            return f"not back in {self.least_s:.0f} s"
        return f"back in {seconds_words(self.most_s, self.most_s)}"


class Holding(BaseModel):
    """A period in which a node had a floating address."""

    address: str
    node: str
    from_s: float
    to_s: float
