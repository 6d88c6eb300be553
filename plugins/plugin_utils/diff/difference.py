# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""One way in which the site of the change differs from that of its base."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from enum import StrEnum

from pydantic import BaseModel

from ...module_utils.words import counted, listed

MAX_NAMED = 3


class Grade(StrEnum):
    """What a difference means for the verdict."""

    PROBLEM = "problem"
    """It worked in the base and no longer does, it is new and fails, or it was closed and is open."""
    UNDECIDED = "undecided"
    """Something that the verdict needs was not measured."""
    ACCEPTED = "accepted"
    SHOWN = "shown"
    OF_BASE = "base too"
    NOT_CHECKED = "not checked"


class Difference(BaseModel):
    """What has become of one thing. `port 9100 open` has the `subject` port, a `name` and a `state`."""

    grade: Grade
    subject: str
    name: str = ""
    state: str = ""
    title: str
    hosts: list[str] = []
    clues: list[str] = []
    """The words by which its task may be found."""
    stage: str = ""
    """Where it shows, unless that is on old hosts after the deployment."""
    why: list[str] = []
    log: str = ""
    where: list[str] = []
    may_be_meant: bool = False
    """Whether the user is offered a line that accepts it."""

    @property
    def key(self) -> str:
        """Its entry in `accepted_changes`."""
        return " ".join(filter(None, (self.subject, self.name, self.state)))

    def is_covered_by(self, key: str) -> bool:
        """Return whether another key stands for it too. That of a folder covers the paths below it."""
        start = f"{self.subject} "
        end = f" {self.state}"
        folder = key.removeprefix(start).removesuffix(end)
        is_folder = folder.endswith("/") and folder != "/" and key == f"{start}{folder}{end}"
        is_below = is_folder and self.name.startswith(folder) and " " not in self.name
        return key == self.key or is_below

    def reason_in(self, accepted: Mapping[str, str]) -> str:
        """Return why the user accepts it; empty if they do not."""
        return next((reason for key, reason in accepted.items() if self.is_covered_by(key)), "")


def some(names: Iterable[str], thing: str = "host") -> str:
    """Return a few names, or the first of many."""
    unique = list(dict.fromkeys(names))
    if len(unique) <= MAX_NAMED:
        return listed(unique)
    return listed([*unique[: MAX_NAMED - 1], counted(len(unique) - MAX_NAMED + 1, f"more {thing}")])
