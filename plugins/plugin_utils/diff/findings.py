# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Collect the differences that both labs of a diff find, and show each problem at once."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field

from ..inputs.known_secrets import add_secrets, known_secrets
from ..inputs.printable import printable
from ..records.short_names import short_names
from ..strategy.boots import Boot
from .blame import Blame
from .comparing import boot_differences, compare
from .difference import Difference, Grade
from .records import Booted
from .result import DiffResult
from .sight import Sight
from .words import problem_text

AFTER_REBOOT = "after a reboot"
MAX_CHARACTERS = 1000


@dataclass
class Findings:
    """The `result` so far. `secrets` returns those of all revisions that have been read."""

    result: DiffResult
    hosts: Sequence[str]
    say: Callable[[str], None]
    secrets: Callable[[], Iterable[str]]
    doing: dict[str, str] = field(default_factory=dict)
    """What each side is busy with."""
    _lock: threading.Lock = field(default_factory=threading.Lock)

    def add(self, differences: Iterable[Difference], stage: str = "") -> None:
        """Take the differences that one stage has shown."""
        with self._lock:
            add_secrets(list(self.secrets()))
            for problem in self.result.add(self._for_user(one, stage) for one in differences):
                self.say(problem_text(problem))

    def undecided(self, subject: str, title: str) -> None:
        """Note what keeps the diff from passing."""
        self.add([Difference(grade=Grade.UNDECIDED, subject=subject, title=title)])

    def _for_user(self, difference: Difference, stage: str) -> Difference:
        """Return a difference without secrets, and with short names for the hosts."""

        def clean(text: str) -> str:
            text = known_secrets().hide(text)  # first, as a secret may have a host's name in it
            for name, short in sorted(short_names(self.hosts).items(), key=lambda pair: -len(pair[0])):
                text = text.replace(name, short)
            return printable(text, MAX_CHARACTERS)

        texts = {
            "title": clean(difference.title),
            "name": known_secrets().hide(difference.name),
            "log": clean(known_secrets().hide_in_quote(difference.log)),
            "why": list(map(clean, difference.why)),
            "where": list(map(clean, difference.where)),
            "clues": [],
            "stage": ", ".join(filter(None, (stage, difference.stage))),
        }
        return difference.model_copy(update=texts)


def explained(differences: Iterable[Difference], blame: Blame) -> list[Difference]:
    """Return some differences, each problem with its tasks."""
    return [blame.explain(one) if one.grade == Grade.PROBLEM else one for one in differences]


def after_boot(base: Sequence[Sight], base_boot: Boot | None, booted: Booted) -> list[Difference]:
    """Return what differs after a boot. The ports and pages of a unit that is down only repeat that. Pure."""
    if booted.boot is None:
        return [
            Difference(
                grade=Grade.UNDECIDED, subject="boot", title=f"The boot was not seen: {booted.problem}"
            )
        ]
    lacks = list(boot_differences(base_boot or Boot(), booted.boot, booted.sight.hosts))
    old_parts = {missing.part for missing in base_boot.missing} if base_boot else set()
    has_new_lack = any(lack.name not in old_parts for lack in lacks)
    others = []
    for difference in compare(base, booted.sight):
        is_exposed = difference.state == "open" or difference.state.startswith("2")
        is_independent = is_exposed or difference.subject in ("login", "job", "certificate")
        # The boot's own wait has decided on units and their programs.
        is_open = difference.subject not in ("unit", "program") and (is_independent or not has_new_lack)
        if difference.grade == Grade.PROBLEM and is_open:
            others.append(difference.model_copy(update={"stage": AFTER_REBOOT}))
    return [*lacks, *others]
