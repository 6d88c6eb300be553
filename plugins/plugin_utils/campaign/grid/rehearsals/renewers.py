# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What may renew a certificate or reload its server, and how often it runs. Hosts are not trusted."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Annotated, NamedTuple

from pydantic import BaseModel, Field

from .....module_utils.services import short_name
from ....twin.running import UnitName
from .site_jobs import Job

Seconds = Annotated[int, Field(ge=0, le=10**15)]


def unit_words(host: str, unit: str) -> str:
    """Return a unit of a host as the user reads it."""
    return f"{short_name(unit)} on {host}"


class Gap(BaseModel):
    """The longest time between two starts of a job; 0 if that is not known."""

    gap_s: Seconds


class Loop(BaseModel):
    """A running unit of a `host` that serves a certificate, or that `may_renew` it."""

    host: str = ""
    unit: UnitName
    may_renew: bool = False
    sleep_s: Seconds = 0
    """For how long a loop in it sleeps; 0 if it has none."""
    has_cron: bool = False

    @property
    def has_timer(self) -> bool:
        """Whether it does something from time to time."""
        return bool(self.sleep_s or self.has_cron)

    @property
    def name(self) -> str:
        """What the user calls it."""
        return unit_words(self.host, self.unit)


class Loops(BaseModel):
    """The answer of one host."""

    loops: Annotated[list[Loop], Field(max_length=200)]


class Woken(BaseModel):
    """Whether a loop `goes_on` after its sleep was ended."""

    goes_on: bool


class Renewer(NamedTuple):
    """The job or the loop that has ordered a certificate, and the longest time between two of its turns."""

    name: str
    host: str
    gap_s: int
    job: Job | None = None


def rarest_needed(renewers: Sequence[Renewer]) -> Renewer | None:
    """Return the renewer with the longest gap, among those that are the most frequent of their hosts."""
    rare_first = sorted(renewers, key=lambda renewer: renewer.gap_s, reverse=True)
    most_frequent = {renewer.host: renewer for renewer in rare_first}
    return max(most_frequent.values(), key=lambda renewer: renewer.gap_s, default=None)
