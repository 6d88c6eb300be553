# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The kind of a failure as a record, with its stored key, its name in files and its words. Pure."""

from __future__ import annotations

import hashlib
import re
from enum import Enum, auto
from typing import NamedTuple

from ..inputs.printable import printable
from . import judgement
from .anomaly_kinds import KINDS

_CHECK_PREFIX = "check: "
_LOG_PREFIX = "log error "
LONGEST_SLUG = 50
_BEFORE_WORKLOAD = " of "
_LOST_IN_HISTORY = "lost"
MAX_KEY = 2000


class Source(Enum):
    """Who has named a failure."""

    JUDGE = auto()
    """A rule of the judge, or the checker of a history."""
    CHECK = auto()
    """The user, with the name of a check or a test."""
    LOG = auto()
    """The user, with a pattern of `log_errors`."""
    JOB = auto()
    """The site, with the name of a scheduled job."""
    CERTIFICATE = auto()
    """The site, with the first name in a certificate."""


_REHEARSED = {Source.JOB: "job", Source.CERTIFICATE: "certificate"}


class _Words(NamedTuple):
    """The `title` of a finding, and the few words `in_cell` of a grid."""

    title: str
    in_cell: str


_WORDS = {
    judgement.SERVER_CRASHED: _Words("A server crashes", "crashes by itself"),
    judgement.SERVER_DOWN: _Words("A server does not come back", "never came back"),
    judgement.NO_ANSWER: _Words("The system stops answering", "no answer"),
    judgement.OUTAGE: _Words("An outage lasts longer than allowed", "outage"),
    judgement.LOST_WRITES: _Words("Acknowledged writes are lost", "writes lost"),
    judgement.NOT_RESTARTED: _Words("A unit stays down after a crash", "stays down"),
    judgement.NOT_FULLY_RECOVERED: _Words("A unit has not fully recovered", "not fully recovered"),
    judgement.PROGRAM_MISSING: _Words("A unit runs without one of its programs", "lacks a program"),
    judgement.LATE_RETURN: _Words("A single point of failure serves again too late", "back too late"),
    judgement.TWO_HOLDERS: _Words("Two hosts have one floating address", "address on two hosts"),
    judgement.PLAYBOOK_FAILED: _Words("The playbooks fail when run again", "playbook failed"),
    judgement.RESTARTS_ALL: _Words("A playbook restarts a whole tier at once", "restarts a whole tier"),
    judgement.NO_WRITES: _Words("The system takes no writes after the faults", "takes no writes"),
    judgement.NO_READS: _Words("A node serves no reads after the faults", "serves no reads"),
    judgement.STUCK_REPLICA: _Words("A replica does not catch up", "stuck replica"),
    judgement.REPLICA_DIFFERS: _Words("A replica differs from the others", "replica differs"),
    judgement.LOCKED_KEYS: _Words("Some keys take no writes after the faults", "locked keys"),
    judgement.REFUSES_WRITES: _Words("A node refuses writes after the faults", "refuses writes"),
    judgement.LOAD_FAILS: _Words("Requests still fail after the faults", "requests still fail"),
    judgement.NEEDED_STEP: _Words("A server does not recover by itself", "needed its recovery_step"),
    judgement.BACKUP_FAILED: _Words("The backup fails", "backup failed"),
    judgement.NOT_REPLACED: _Words("A host cannot be replaced", "not replaced"),
    judgement.SECOND_CLUSTER: _Words("A new host founds a second cluster", "second cluster"),
    judgement.NOT_ALERTED: _Words("Nobody is told of an outage", "nobody"),
    judgement.STAYS_OVERLOADED: _Words("The site does not recover from overload", "does not recover"),
    judgement.DIES_OF_OVERLOAD: _Words("A unit dies under overload", "a unit dies"),
    judgement.COLD_START: _Words("The site does not survive a cold start", "does not come back"),
    judgement.FAILED_AFTER_DEPLOYMENT: _Words("A unit has failed after the deployment", "has failed"),
    judgement.MISSED_CRITERION: _Words("A run misses a criterion", "missed criterion"),
    _LOST_IN_HISTORY: _Words("Acknowledged writes are lost", "writes lost"),
    "money destroyed": _Words("Money is destroyed", "money destroyed"),
    "money created": _Words("Money is created", "money created"),
}
"""The words for each kind of the judge. Any other anomaly is worded from its standard name."""


class Kind(NamedTuple):
    """The kind of a failure.

    Results, episodes and findings store a kind as one `key`, which never changes. Only this class writes and
    reads such keys; other code compares them, or asks for the fields.
    """

    name: str
    """The name of the anomaly or of the check, or the pattern that a line in a log has matched."""
    source: Source = Source.JUDGE
    workload: str = ""
    """The workload whose checker has found the anomaly, if the run has several."""

    @classmethod
    def read(cls, key: str) -> Kind:
        """Return the kind that a stored key stands for."""
        if key.startswith(_CHECK_PREFIX):
            return cls(key.removeprefix(_CHECK_PREFIX), Source.CHECK)
        if key.startswith(_LOG_PREFIX):
            return cls(key.removeprefix(_LOG_PREFIX), Source.LOG)
        for source, word in _REHEARSED.items():
            if key.startswith(f"{word}: "):
                return cls(key.removeprefix(f"{word}: "), source)
        name, _separator, workload = key.partition(_BEFORE_WORKLOAD)
        return cls(name, Source.JUDGE, workload)

    @property
    def key(self) -> str:
        """The kind as records store it."""
        if self.is_of_check:
            return _CHECK_PREFIX + self.name
        if self.source == Source.LOG:
            return printable(_LOG_PREFIX + self.name, MAX_KEY)
        if self.is_rehearsed:
            return f"{_REHEARSED[self.source]}: {self.name}"
        return self._with_workload(self.name)

    @property
    def is_rehearsed(self) -> bool:
        """Whether a scheduled job has failed, or a certificate was not renewed."""
        return self.source in _REHEARSED

    @property
    def is_of_check(self) -> bool:
        """Whether a check or a test of the user's has failed."""
        return self.source == Source.CHECK

    @property
    def is_loss(self) -> bool:
        """Whether the failure is that acknowledged writes are gone."""
        return self.source == Source.JUDGE and self.name in (judgement.LOST_WRITES, _LOST_IN_HISTORY)

    @property
    def standard_name(self) -> str:
        """The name from which `slug` follows, such as `data loss`; a check has its own."""
        if self.is_of_check:
            return self.name
        if self.source == Source.LOG or self.is_rehearsed:
            return self.key
        return self._with_workload(KINDS.get(self.name, self.name))

    @property
    def slug(self) -> str:
        """The name of the kind in file names, in JUnit and in `accepted_failures`, so it never changes."""
        slug = slug_of(self.standard_name)
        if self.is_rehearsed and len(self.standard_name) > LONGEST_SLUG:  # names may differ at the end
            return f"{slug[: LONGEST_SLUG - 7]}-{hashlib.sha256(self.name.encode()).hexdigest()[:6]}"
        return slug

    @property
    def title(self) -> str:
        """The title of a finding: a sentence without its full stop."""
        if self.is_of_check:
            return f'The check "{self.name}" fails'
        if self.source == Source.LOG:
            return f'A line in a log matches "{self.name}"'
        if self.is_rehearsed:
            return f"The {_REHEARSED[self.source]} {self.name} fails"
        if self.name in _WORDS:
            title = _WORDS[self.name].title
        elif self.name in KINDS:
            title = f"The history shows {KINDS[self.name]}"
        else:  # a user's own checker has named it
            title = f'The history shows the anomaly "{self.name}"'
        return f"{title} ({self.workload})" if self.workload else title

    @property
    def short_words(self) -> str:
        """The failure in a few words, for a cell or a list."""
        if self.is_of_check:  # its name says what should be true, and alone would read as good news
            return f"violated: {self.name}"
        if self.source == Source.JUDGE and self.name in _WORDS:
            return self._with_workload(_WORDS[self.name].in_cell)
        return self.standard_name

    def _with_workload(self, words: str) -> str:
        return words + _BEFORE_WORKLOAD + self.workload if self.workload else words


def check_key(name: str) -> str:
    """Return the key of the failure in which a check or a test of this name has failed."""
    return Kind(name, Source.CHECK).key


def log_error_key(pattern: str) -> str:
    """Return the key of the failure in which a line has matched a pattern of `log_errors`."""
    return Kind(pattern, Source.LOG).key


def slug_of(name: str) -> str:
    """Return a name as a part of a file's name, in the letters of any language."""
    words = re.sub(r"\W+", "-", name.lower())
    return words.encode()[:100].decode(errors="ignore")[:LONGEST_SLUG].strip("-_") or "unnamed"
