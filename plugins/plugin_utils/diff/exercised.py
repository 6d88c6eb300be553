# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Which of the edited files a deployment has exercised. Pure."""

from __future__ import annotations

import difflib
import re
from collections.abc import Collection, Iterator, Mapping, Sequence

from ..users_ansible.outcome import TaskResult
from .difference import Difference, Grade, some

_OF_ROLE = re.compile(r"(?P<role>(?:.*/)?roles/[^/]+)/(?P<part>\w+)/")
_CODE = re.compile(r"\s*[^\s#]")


def edited_lines(before: str, after: str) -> list[int]:
    """Return the numbers of the lines that an edit has added or replaced, without comments."""
    lines = after.splitlines()
    blocks = difflib.SequenceMatcher(None, before.splitlines(), lines).get_opcodes()
    numbers = (number for tag, _, _, start, end in blocks if tag != "equal" for number in range(start, end))
    return [number + 1 for number in numbers if _CODE.match(lines[number])]


def unexercised(
    edited: Mapping[str, Sequence[int]], read: Collection[str], tasks: Sequence[TaskResult]
) -> Iterator[Difference]:
    """Yield what is not checked, given the `edited` lines of each file, and the files that were `read`.

    Ansible reads the tasks of a role even if no host plays it, so these count only once one has run.
    """
    ran = {task.place for task in tasks if task.status != "skipped"}
    idle_roles = []
    unread = []
    skipped = []
    for name, lines in edited.items():
        of_role = _OF_ROLE.match(name)
        has_tasks = bool(of_role) and f"{of_role and of_role['role']}/tasks/main.yml" in read
        if of_role and (has_tasks or name not in read) and not _has_any(ran, f"{of_role['role']}/"):
            idle_roles.append(of_role["role"])
        elif name not in read:
            unread.append(name)
        elif lines and of_role and of_role["part"] in ("tasks", "handlers") and not _has_any(ran, f"{name}:"):
            if of_role["part"] == "handlers" or not _only_includes(name, ran):
                yield _not_checked(f"{name} has changed, but none of its tasks has run")
        else:
            skipped += [place for place in _tasks_at(name, lines, tasks) if place not in ran]
    for names, noun, reason in (
        (skipped, "task", "every host has skipped"),
        (idle_roles, "role", "no host plays"),
        (unread, "file", "no playbook reads"),
    ):
        if names:
            pronoun = "them" if len(set(names)) > 1 else "it"
            yield _not_checked(f"{some(names, noun)} changed, but {reason} {pronoun}")


def edits_before_failure(edited: Mapping[str, Sequence[int]], tasks: Sequence[TaskResult]) -> Iterator[str]:
    """Yield the edited tasks that have run, and the other edited files of the roles that have."""
    ran = {task.place for task in tasks if task.status != "skipped"}
    for name, lines in edited.items():
        of_role = _OF_ROLE.match(name)
        if places := [place for place in dict.fromkeys(_tasks_at(name, lines, tasks)) if place in ran]:
            yield from places
        elif _has_any(ran, f"{of_role['role']}/" if of_role else f"{name}:"):
            yield name


def _has_any(places: Collection[str], start: str) -> bool:
    return any(place.startswith(start) for place in places)


def _only_includes(name: str, ran: Collection[str]) -> bool:
    """Return whether a role's main file may have only imported others, whose tasks have run."""
    folder, _slash, file = name.rpartition("/")
    return file.startswith("main.") and _has_any(ran, f"{folder}/")


def _tasks_at(name: str, lines: Sequence[int], tasks: Sequence[TaskResult]) -> Iterator[str]:
    """Yield the place of the task that each of some lines belongs to."""
    places = (task.place.rpartition(":") for task in tasks)
    starts = sorted({int(line) for file, _colon, line in places if file == name and line.isdecimal()})
    for line in lines:
        if earlier := [start for start in starts if start <= line]:
            yield f"{name}:{earlier[-1]}"


def _not_checked(title: str) -> Difference:
    return Difference(grade=Grade.NOT_CHECKED, subject="file", title=title)
