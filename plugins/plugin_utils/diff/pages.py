# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Compare what the web servers of two revisions answer. Bodies are not compared. Pure.

Whatever the base has answered in any of its sights is noise.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator, Sequence
from enum import Enum, auto
from typing import NamedTuple
from urllib.parse import urljoin, urlsplit

from ...module_utils.agent.page_answers import CLOSED, Server, is_asset
from ..campaign.grid.rehearsals.certificates import parse_certificate
from ..twin.stand_in_server.authority import names_in
from .difference import Difference, Grade, some
from .sight import MISSING_PATH, ServerSight, Sight

NO_ANSWER = 0
TOO_MANY_REQUESTS = 429
LOOP = 508
"""Stands for a redirect that leads back to the URL that was asked for."""
MAX_REDIRECTS = 5
_LOGIN = re.compile(r"(?i)log[_-]?in|sign[_-]?in|\b(o?auth2?|sso)\b")


class _Kind(Enum):
    BROKEN = auto()
    SERVED = auto()
    REDIRECTED = auto()
    REFUSED = auto()
    MISSING = auto()


class _Answer(NamedTuple):
    status: int
    target: str = ""

    @property
    def kind(self) -> _Kind:
        if is_broken(self.status):
            return _Kind.BROKEN
        if self.status in (401, 403, CLOSED) or _LOGIN.search(self.target):
            return _Kind.REFUSED
        return (
            _Kind.MISSING if self.status >= 400 else _Kind.REDIRECTED if self.status >= 300 else _Kind.SERVED
        )

    @property
    def words(self) -> str:
        if self.status == LOOP and self.target:
            return "with a loop of redirects"
        if self.status == CLOSED:
            return "by closing the connection"
        return f"{self.status} to {self.target}" if self.target else str(self.status or "nothing")


class _Change(NamedTuple):
    """All paths with the same answers before and after are one difference."""

    grade: Grade
    before: _Answer | None
    after: _Answer


def is_broken(status: int) -> bool:
    """Return whether a status says that the server has failed."""
    return status == NO_ANSWER or status >= 500


def page_differences(base: Sequence[Sight], now: Sight) -> Iterator[Difference]:
    """Yield the paths that answer otherwise than in the base, and those that fail in both."""
    by_change: dict[_Change, list[tuple[ServerSight, str]]] = {}
    written = {path for sight in (*base, now) for path in sight.written_paths}
    linked = {path for server in now.servers for path in server.linked}
    were_linked = {path for sight in base for server in sight.servers for path in server.linked}
    # Pages that link to nothing any more are rather a server's default page than a new design.
    may_vanish = were_linked - linked - written - {"/"} if linked - {"/"} else set()
    for server in now.servers:
        earlier = _same_servers(server, base)
        for path, change in _changes_of(server, earlier).items():
            if change and path in may_vanish and change.after.kind == _Kind.MISSING:
                change = None if is_asset(path) else change._replace(grade=Grade.SHOWN)
            if change:
                by_change.setdefault(change, []).append((server, path))
    for change, places in by_change.items():
        yield _difference(change, places, now)
    if cut := [_server_words(server) for server in now.servers if not server.is_complete]:
        title = f"some paths on {some(cut, 'server')}, as there are too many"
        yield Difference(grade=Grade.NOT_CHECKED, subject="path", title=title)


def _same_servers(server: ServerSight, base: Sequence[Sight]) -> list[ServerSight]:
    """Return a server in the sights of the base. A name that the base lacks has led to its default site."""
    alike = [
        one for sight in base for one in sight.servers if (one.place, one.port) == (server.place, server.port)
    ]
    return [one for one in alike if one.name == server.name] or [one for one in alike if not one.name]


def _answers(server: ServerSight, path: str) -> list[_Answer]:
    """Return the answers for a path. The query of a redirect often has a token, so it is left out."""
    answers = []
    for status, location in server.answers.get(path, ()):
        target = location.partition("?")[0] if status // 100 == 3 else ""
        if target and _leads_back(server, path, location):
            answers.append(_Answer(LOOP, target))
        elif status != TOO_MANY_REQUESTS:  # the look itself has caused that
            answers.append(_Answer(status, target))
    return answers


def _leads_back(server: ServerSight, start: str, location: str) -> bool:
    """Return whether a redirect from a path ends at that path again."""
    url = Server(server.place, server.port, server.tls, server.name).url
    path = start
    for _redirect in range(MAX_REDIRECTS):
        path = _absolute(location, url(path)).removeprefix(url(""))
        if path == start:
            return True
        location = next((one for status, one in server.answers.get(path, ()) if status // 100 == 3), "")
        if not location:
            break
    return False


def _absolute(location: str, asked: str) -> str:
    try:
        return urlsplit(urljoin(asked, location)).geturl()
    except ValueError:
        return ""


def _changes_of(server: ServerSight, earlier: Sequence[ServerSight]) -> dict[str, _Change | None]:
    """Return each path's change. An unknown path adds nothing if a known one now fails in the same way."""
    changes = {path: _change_of(path, server, earlier) for path in server.answers}
    of_unknown = changes.pop(MISSING_PATH, None)
    failures = {change.after for change in changes.values() if change and change.grade == Grade.PROBLEM}
    if of_unknown and not (of_unknown.after in failures and is_broken(of_unknown.after.status)):
        changes[MISSING_PATH] = of_unknown
    return changes


def _change_of(path: str, server: ServerSight, earlier: Sequence[ServerSight]) -> _Change | None:
    is_linked = path in server.linked
    was_linked = any(path in one.linked for one in earlier)
    after = _answers(server, path)
    before = [answer for one in earlier for answer in _answers(one, path)]
    is_known = bool(before)
    if was_linked and not is_known:  # it lay beyond the limit of the base's look
        return None
    if not is_known:  # only the folder above it tells what the base would have answered
        before = [answer for one in earlier for answer in _answers(one, _nearest_folder(path, one))]
    kinds = {answer.kind for answer in before}
    new = [answer for answer in after if answer.kind not in kinds]
    for answer in new:
        if _is_worse(kinds, answer, is_known):
            return _Change(Grade.PROBLEM, before[0] if is_known else None, answer)
    is_new_link = is_linked and bool(earlier) and not was_linked
    if is_new_link and after and all(answer.status in (404, 410) for answer in after):
        return _Change(Grade.PROBLEM, None, after[0])
    if after and all(answer.kind == _Kind.BROKEN for answer in after):
        return _Change(Grade.OF_BASE, None, after[0]) if is_linked or path == "/" else None
    is_steady = len(set(before)) == len(set(after)) == 1
    if is_known and is_steady and before[0] != after[0]:
        return _Change(Grade.SHOWN, before[0], after[0])
    return None


def _nearest_folder(path: str, server: ServerSight) -> str:
    folders = [one for one in server.answers if one != "/" and path.startswith(f"{one.rstrip('/')}/")]
    return max(folders, key=len, default=MISSING_PATH)


def _is_worse(before: set[_Kind], answer: _Answer, is_known: bool) -> bool:
    if answer.kind == _Kind.BROKEN:
        return True
    has_worked = bool(before) and before <= {_Kind.SERVED, _Kind.REDIRECTED}
    is_lost = is_known and has_worked and answer.kind in (_Kind.REFUSED, _Kind.MISSING)
    return is_lost or (before == {_Kind.REFUSED} and answer.kind == _Kind.SERVED)


def _difference(change: _Change, places: Sequence[tuple[ServerSight, str]], now: Sight) -> Difference:
    paths = list(dict.fromkeys(path for _server, path in places))
    shown = [path for path in paths if path != MISSING_PATH] or ["any unknown path"]
    subject = (
        f"{some(shown, 'path')} on {some((_server_words(server) for server, _path in places), 'server')}"
    )
    answers = "answer" if shown[1:] else "answers"
    title = f"{subject} {answers} {change.after.words}"
    if change.before:
        title = f"{subject} answered {change.before.words}, and now {answers} {change.after.words}"
    hosts = [server.place for server, _path in places]
    return Difference(
        grade=change.grade,
        subject="path",
        name=_name_of(paths),
        state=str(change.after.status),
        title=title,
        hosts=list(dict.fromkeys(hosts)) if set(hosts) <= set(now.hosts) else list(now.hosts),
        clues=paths,
        log=next(filter(None, map(now.errors.get, paths)), ""),
        may_be_meant=True,
    )


def _name_of(paths: Sequence[str]) -> str:
    """Return what stands for some paths in an acceptance. That must not cover the whole server."""
    folder = posixpath.commonpath(paths).rstrip("/")
    if folder and paths[1:]:
        return f"{folder}/"
    return some(sorted(paths), "path")


def _server_words(server: ServerSight) -> str:
    return Server(server.place, server.port, server.tls, server.name).authority


def certificate_differences(base: Sequence[Sight], now: Sight) -> Iterator[Difference]:
    """Yield the certificates that have other names, or are no longer trusted. New keys are no difference."""
    differences: dict[str, Difference] = {}
    for server in now.servers:
        earlier = [one for one in _same_servers(server, base) if one.name == server.name and one.certificate]
        if not (earlier and server.certificate):
            continue
        names = _names_of(server)
        name = _server_words(server)
        if all(one.is_trusted for one in earlier) and not server.is_trusted:
            title = f"The certificate of {name} is no longer trusted"
            difference = Difference(
                grade=Grade.PROBLEM, subject="certificate", state="untrusted", title=title
            )
        elif all(_names_of(one) != names for one in earlier):
            is_lost = all(server.name in _names_of(one) for one in earlier) and server.name not in names
            grade = Grade.PROBLEM if is_lost and not server.is_trusted else Grade.SHOWN
            title = f"The certificate of {name} is now for {some(names, 'name') or 'no name'}"
            difference = Difference(grade=grade, subject="certificate", state="renamed", title=title)
        else:
            continue
        own = {"name": name, "hosts": list(now.hosts), "clues": ["ssl", "tls", "cert"], "may_be_meant": True}
        differences.setdefault(name, difference.model_copy(update=own))
    yield from differences.values()


def _names_of(server: ServerSight) -> list[str]:
    certificate = parse_certificate(server.certificate)
    return sorted(names_in(certificate)) if certificate else []
