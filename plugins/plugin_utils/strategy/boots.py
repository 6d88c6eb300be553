# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The boots of all hosts of a twin in a campaign, and what they have not brought back. Pure."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Annotated, NamedTuple

from pydantic import BaseModel, Field

from ..diagnosis.diagnosis import Diagnosis, Topic
from ..records.judgement import PROGRAM_MISSING
from .cell_id import CONFIRMING_FAILURES

MAX_MISSING = 100
MAX_UNSEEN_BOOTS = 3


class Missing(BaseModel):
    """A unit, a port, a link or the load, which is still missing after the wait."""

    part: str
    """Its name, which is the same after every boot."""
    kind: str
    """How a run would fail for it."""
    words: str
    diagnosis: Diagnosis | None = None
    is_certain: bool = False
    """Whether a slow machine cannot explain it, as its unit has failed or is not started at all."""
    only_lacks_start: bool = False
    """Whether nothing has started its unit. A reset does that, so it needs no playbooks for this."""
    refused_host: str = ""
    """The host outside the twin that its unit has tried in vain to reach."""

    @property
    def unit(self) -> str:
        """The name of its unit, also if the part is one of that unit's ports."""
        return self.part.partition(":")[0]

    @property
    def lacks_folder(self) -> bool:
        """Whether its unit's log names a folder in /run that is gone. A reset can create that."""
        return self.diagnosis is not None and self.diagnosis.topic == Topic.RUN_FOLDER

    @property
    def seal_words(self) -> str:
        """A sentence on its `refused_host`, without a full stop."""
        return f"After a boot, the twin's seal keeps {self.part} from reaching {self.refused_host}"


class Boot(BaseModel):
    """A boot that was watched: the hosts got no help."""

    missing: Annotated[list[Missing], Field(max_length=MAX_MISSING)] = []
    not_restarted: list[str] = []
    """The groups whose units have no restart policy. That only decides the order of the cells."""

    @property
    def may_need_playbooks(self) -> bool:
        """Whether creating some folders and starting some units is probably not enough to repair the site."""
        others = [one for one in self.missing if not (one.only_lacks_start or one.lacks_folder)]
        is_explained = len(others) < len(self.missing)
        return any(missing.is_certain or not is_explained for missing in others)

    @property
    def units_to_help(self) -> list[str]:
        """The units that have surely failed, and may lack a folder in /run even if they have logged none."""
        failed = (one for one in self.missing if one.is_certain and not one.refused_host)
        return [one.unit for one in failed if one.kind == PROGRAM_MISSING or not one.only_lacks_start]


class ColdStart(BaseModel):
    """The boot in a reset. If the site has not come back: the `problem`, and the `host` on which it shows."""

    problem: str = ""
    host: str = ""
    was_helped: bool = False
    """Whether the hosts have got their folders in /run. If the site then comes back, that proves nothing."""


class Lack(NamedTuple):
    """A part that was `seen` missing after so many watched boots."""

    missing: Missing
    seen: int
    first_s: float


@dataclass
class Boots:
    """All boots of a campaign. The column `ColdStart` weighs them if they `are_judged`, as in a grid.

    A `watched` boot shows each part that does not come back by itself. A reset boots all hosts too, but then
    starts their units, and shows only whether the site serves in time. A slow machine may miss that deadline,
    so the resets count against the site only if most of them fail.
    """

    are_judged: bool = False
    has_twin: bool = False
    watched: list[tuple[Boot, float]] = field(default_factory=list)
    """With the time of each."""
    unseen: list[str] = field(default_factory=list)
    """Why each further one could not be watched."""
    survived_resets: int = 0
    helped_resets: int = 0
    """Those that have succeeded with the folders in /run."""
    failed_resets: int = 0
    starved_resets: int = 0
    """Those that failed on a starved machine."""
    first_failed_reset: ColdStart = field(default_factory=ColdStart)
    first_failed_s: float = 0.0

    def add_reset(self, reset: ColdStart, was_starved: bool, at_s: float) -> None:
        """Count the boot in a reset."""
        if reset.was_helped and not reset.problem:
            self.helped_resets += 1
        elif not reset.problem:
            self.survived_resets += 1
        elif was_starved:
            self.starved_resets += 1
        else:
            self.failed_resets += 1
        if reset.problem and not self.first_failed_reset.problem:
            self.first_failed_reset = reset
            self.first_failed_s = at_s

    @property
    def can_be_watched(self) -> bool:
        """Whether a lab can boot the site, and see what comes back."""
        return self.has_twin and len(self.unseen) < MAX_UNSEEN_BOOTS

    @property
    def awaits_first(self) -> bool:
        """Whether the first watched boot is still to come."""
        return self.can_be_watched and not self.watched

    @property
    def not_restarted(self) -> set[str]:
        """The groups that a watched boot has found without a restart policy."""
        return {name for boot, _at_s in self.watched for name in boot.not_restarted}

    @property
    def resets_fail(self) -> bool:
        """Whether the resets have failed too often for an accident."""
        return self.failed_resets >= CONFIRMING_FAILURES and self.resets_need_playbooks

    @property
    def resets_need_playbooks(self) -> bool:
        """Whether a reset probably runs the playbooks, so that it takes minutes."""
        good_resets = self.survived_resets + self.helped_resets
        if self.failed_resets or good_resets:
            return self.failed_resets > good_resets
        return any(boot.may_need_playbooks for boot, _at_s in self.watched)

    @property
    def lacks(self) -> list[Lack]:
        """The missing parts. One that a slow machine could explain counts only once the resets fail too."""
        by_part: dict[str, Lack] = {}
        for boot, at_s in self.watched:
            for missing in boot.missing:
                known = by_part.get(missing.part, Lack(missing, 0, at_s))
                by_part[missing.part] = known._replace(seen=known.seen + 1)
        return [lack for lack in by_part.values() if lack.missing.is_certain or self.resets_fail]

    @property
    def sealed_off(self) -> list[Missing]:
        """The parts that the twin's seal keeps down after a boot."""
        return [lack.missing for lack in self.lacks if lack.missing.refused_host]

    def is_confirmed(self, lack: Lack) -> bool:
        """Return whether a recorded setting explains a part, or it was missing too often for an accident."""
        diagnosis = lack.missing.diagnosis
        is_due_to_setting = diagnosis is not None and diagnosis.is_recorded_setting
        return is_due_to_setting or lack.seen >= CONFIRMING_FAILURES or self.shows_in_resets(lack)

    def shows_in_resets(self, lack: Lack) -> bool:
        """Return whether a missing part explains the failed resets, as a mere start would not help it."""
        return self.resets_fail and not lack.missing.only_lacks_start
