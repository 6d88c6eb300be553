# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What an episode showed: it passed, failed in some kinds of ways, or was inconclusive for a cause. Pure."""

from __future__ import annotations

from typing import NamedTuple

from pydantic import BaseModel, ConfigDict, Field

from ..diagnosis.diagnosis import Diagnosis
from ..records.detection import Detection
from ..records.judgement import HANGS, NOT_RESTARTED, Doubt
from ..records.outage import FaultCost, ServingAgain
from ..records.read_back import Loss
from ..records.site_map import SiteMap, Takeover
from ..records.spelling import FILE_SPELLING
from .boots import Boot, ColdStart
from .calls import CountedCall
from .real_times import Window
from .redeploying import Redeployed
from .timing import Timing
from .traced import Traced

UNHEALTHY, REFUSED, CRASHED = "unhealthy start", "run refused", "error in the testbed"
"""Why an episode is inconclusive, whatever its plan; the other causes are doubts of the judge."""
REDEPLOYED = "The playbooks ran again"
"""The topic of the remark on an episode for which a restore of its twin was not enough."""
HELPED = "A reset helped the boot"
"""The topic of the remark on an episode whose hosts have got folders in /run that their boot lacked."""
LONGEST_SENTENCE = 400


class Description(NamedTuple):
    """A failure in words: all of it, its first sentence, what a named check has found, and its cause."""

    sentence: str
    headline: str
    found: str = ""
    diagnosis: Diagnosis | None = None


class SeenCheck(NamedTuple):
    """A named check with its rule, such as `always`. Outcomes and totals store the two as one `key`."""

    rule: str
    name: str

    @classmethod
    def read(cls, key: str) -> SeenCheck:
        """Return the check that a stored key stands for."""
        rule, _separator, name = key.partition(": ")
        return cls(rule, name)

    @property
    def key(self) -> str:
        """The check as records store it."""
        return f"{self.rule}: {self.name}"


class _Record(BaseModel):
    model_config = ConfigDict(extra="forbid")


class Explanations(_Record):
    """What is known about the failures of an episode, by their kinds."""

    headlines: dict[str, str] = {}
    """The first sentence of each failure."""
    found: dict[str, str] = {}
    """The output of each violated check."""
    diagnoses: dict[str, Diagnosis] = {}
    """What the facts say about the failures of a site or an application."""


class Rehearsed(_Record):
    """What a cell shows of a rehearsal: its result in a few `words`, and what it has not checked."""

    words: str
    kinds: list[str] = []
    """The failures that these words cover."""
    notes: list[str] = []
    is_checked: bool = True
    has_passed_parts: bool = False
    has_restored: bool = False
    """Whether it has restored a backup, so that its words already have the outage."""


class UnitReturn(_Record):
    """How one of several units came back from their common fault. The fields are those of `SiteFacts`."""

    back_s: float | None = None
    serving_again: ServingAgain | None = None


class SiteFacts(_Record):
    """What an episode showed about the site, and what its faults cost. The grid is made of these."""

    connections: list[tuple[str, str]] = []
    """The pairs of nodes that talked to each other."""
    holders: dict[str, str] = {}
    """The first holder of each floating address."""
    roles: dict[str, str] = {}
    """The node that each name such as `active-db-patroni` stood for."""
    site_map: SiteMap | None = None
    """The map under its load, if the episode was asked for one."""
    takeover: Takeover | None = None
    cost: FaultCost | None = None
    """The longest outages and the failed requests of all its faults; None if they were not measured."""
    serving_again: ServingAgain | None = None
    losses: list[Loss] = []
    """The largest losses of acknowledged writes."""
    lost: int = 0
    """The number of all lost writes."""
    back_s: float | None = None
    """How long its units took to run again after a crash or a restart."""
    units: dict[str, UnitReturn] = {}
    """If one fault was aimed at several units, those that it has hit."""
    troubled_units: list[str] = []
    """The units that such a run has seen to be down or slow, to exit, or to lack a part."""
    stayed_down: bool = False
    """Whether a unit had not come back by itself before a heal."""
    two_holders_s: float = 0.0
    """For how long two hosts held one floating address, if that was worth a note."""
    slow_stop_s: float = 0.0
    """If systemd was still stopping a unit at a heal, and the run has not watched it return: the time from
    the start of that fault to its real end. The outage may have come after the load.
    """
    has_tolerated_errors: bool = False
    """Whether a server exited with an error that a fault elsewhere, or a boot, may explain."""
    late_s: float = 0.0
    """By how much an unproved fault began late, at most. A reboot begins once its host has shut down."""
    redeployed: Redeployed | None = None
    rehearsed: Rehearsed | None = None
    began_in_outage: bool = False
    """Whether the site was already down when the first fault came."""
    changed_answers: str = ""
    """A sentence on successful answers that have changed under a fault, if any did."""
    cold_start: ColdStart | None = None
    """The reset of a twin before the episode, if there was one."""
    helped: list[str] = []
    """The groups that do not survive a boot, and for which the last reset has created folders in /run."""
    boot: Boot | None = None
    """The result of an episode that only boots the hosts."""


class SearchFacts(_Record):
    """What an episode has covered, and what a campaign learns from it for further plans."""

    real_times: dict[str, Window] = {}
    """By id, when the faults were active, if they strayed from a plan that allows this."""
    timing: Timing | None = None
    """How fast the system reacted, if the episode was run to measure that."""
    traced: dict[str, Traced] = {}
    calls: list[CountedCall] = []
    refused: list[str] = []
    """The ids of the faults that the system gave no chance to act."""
    caught: list[Detection] = []
    seen: dict[str, bool] = {}
    """By the key of each `SeenCheck`, whether it had an answer, or found what it must `sometimes` find."""
    exits: int = 0
    """How often servers exited without a fault as the cause, and without failing the episode."""


class MachineFacts(_Record):
    """How well the machine has carried the lab during an episode."""

    busy: float = 0.0
    """The share of the machine's CPU time that was in use."""
    lab_share: float = 0.0
    """The share of the machine's CPU time that the episode's own lab has used."""
    waited: float = Field(default=0.0, exclude=True)
    """The share of the episode for which its lab waited for others: for a CPU, or for its turn at a reset.

    It only decides the number of labs, so it is not stored.
    """
    starvation: str = ""
    """If the machine could not carry the lab, a sentence on that."""
    was_asked_again: bool = False
    """Whether the system hung, and got a second wait while the other labs were idle."""


class Outcome(_Record):
    """The verdict of an episode, which has passed if it has no failures and is not inconclusive.

    Failures are listed by the keys of their kinds. The four parts at the end change no verdict.
    """

    model_config = FILE_SPELLING

    failures: dict[str, str] = {}
    """The gravest kind that each check found, with its sentence."""
    also: dict[str, str] = {}
    """The other kinds; a lost write, for one, also causes stale reads."""
    separate: list[str] = []
    """The kinds in `also` that another judgement has found, and that may have another cause."""
    suspected: dict[str, str] = {}
    """The gravest kind of each failure that a starved machine may have caused or hidden, with a sentence."""
    inconclusive: str = ""
    reason: str = ""
    remarks: dict[str, str] = {}
    """By topic, what was excused or could not be checked."""
    excuses: list[str] = []
    """The topics of the `remarks` that are about an excuse."""
    left_open: list[str] = []
    """A sentence on each promise that was not measured, or that the user has waived."""
    follows: str = ""
    """The name of the episode just before it in the same chain; empty after a reset."""

    explanations: Explanations = Explanations()
    site: SiteFacts = SiteFacts()
    search: SearchFacts = SearchFacts()
    machine: MachineFacts = MachineFacts()

    @property
    def hung(self) -> bool:
        """Whether the system had answered, but did not after all faults had ended."""
        return self.inconclusive in HANGS

    @property
    def has_only_unclear_answers(self) -> bool:
        """Whether it is inconclusive only because its successful answers may have been error pages."""
        return self.inconclusive == Doubt.CHANGED_ANSWERS and not (
            self.suspected or self.site.began_in_outage
        )

    def describe(self, kind: str) -> Description:
        """Return one of its failures in words."""
        sentence = (self.also | self.failures)[kind]
        return Description(
            sentence,
            headline=self.explanations.headlines.get(kind, sentence),
            found=self.explanations.found.get(kind, ""),
            diagnosis=self.explanations.diagnoses.get(kind),
        )

    def is_due_to_setting(self, kind: str) -> bool:
        """Return whether a recorded setting explains one of its failures, whatever has come before it."""
        diagnosis = self.explanations.diagnoses.get(kind)
        return diagnosis is not None and diagnosis.is_recorded_setting

    @property
    def may_have_left_damage(self) -> bool:
        """Whether it has failed by more than a missing restart policy, for which the testbed stands in."""
        return any(kind != NOT_RESTARTED or not self.is_due_to_setting(kind) for kind in self.failures)

    def shows(self, kind: str) -> bool | None:
        """Return whether it failed in this way; None if it did not, but was inconclusive."""
        return kind in self.failures or kind in self.also or (None if self.inconclusive else False)
