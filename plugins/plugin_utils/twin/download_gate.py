# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Decide about the hosts that `twin.downloads` lacks, and record each refused request with its task."""

from __future__ import annotations

import contextlib
import select
import socket
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from ...module_utils.words import listed, printable
from ..users_ansible.outcome import TaskResult
from .downloads import DownloadRules, entry_for
from .host_lists import DOWNLOADS, with_host
from .open_line import replace_content
from .outside_hosts import ALSO_APIS, HostKind, kind_of, with_redirects
from .passing.real_servers import leads_into_site
from .proxy import Incident
from .refusals import Cause, Refusal
from .stand_in_server.settings import is_among

MAX_INCIDENTS = 200
Ask = Callable[[str], bool | None]
"""Puts a question to the user; returns None if there is no answer."""


@dataclass(frozen=True)
class Caller:
    """The host that has opened a connection, and the task that was running then."""

    host: str
    task: TaskResult | None = None

    def describe(self) -> str:
        """Return both in words."""
        return f"the task {self.task.name!r} ({self.task.place}) on {self.host}" if self.task else self.host


@dataclass(frozen=True)
class Playing:
    """What the gate needs of the playbook that is running."""

    file: Path
    """The twin's `cluster.yml`."""
    show: Callable[[str], None]
    caller_at: Callable[[str, float], Caller]
    """Returns the caller with an address, at a Unix time."""
    variables_naming: Callable[[str], Sequence[str]]
    publish: Callable[[int, int], None]
    """Tells the user's Ansible how many clients are held, and how often the user has said yes."""
    notified_hosts: Sequence[str] = ()
    """Those of the stand-in, which `twin.downloads` must not have as well."""


class DownloadGate:
    """The unlisted hosts of one run of the playbooks.

    The proxy's threads call `admits`, which holds them while the user is asked. There is one question at a
    time, and at most one for each host. A yes opens the host at once, and is written into `cluster.yml`.
    Once a question has had no answer, the user is taken to be away, and all further hosts are refused.

    The proxy also reports what it has not passed to an open host. A task is named once for each cause.
    """

    def __init__(self, rules: DownloadRules, playing: Playing, ask: Ask | None = None):
        self._rules = rules
        self._playing = playing
        self._ask = ask
        self._question_lock = threading.Lock()
        self._lock = threading.Lock()
        self._held_count = 0
        self._yes_count = 0
        self._opened: set[str] = set()
        self._asked: set[str] = set()
        self._in_site: set[str] = set()
        self._callers: dict[str, Caller] = {}
        self._refusals: dict[str, Refusal] = {}
        self._incidents: dict[tuple[str, Cause, str], Refusal] = {}
        self._hang_ups: dict[tuple[str, str], Incident] = {}
        self._gave_up: set[tuple[str, str]] = set()
        self._passed: set[tuple[str, str]] = set()

    @property
    def refusals(self) -> list[Refusal]:
        """The hosts that were refused and are still closed, and what was refused at the open ones."""
        with self._lock:
            closed = [
                refusal
                for refusal in self._refusals.values()
                if refusal.is_own or refusal.host not in self._opened
            ]
            return [*closed, *self._incidents.values()]

    @property
    def has_opened_hosts(self) -> bool:
        """Whether the user has said yes."""
        return bool(self._opened)

    def admits(self, host: str, port: int, client: socket.socket) -> bool:
        """Return whether the user has opened a host; raises OSError if the client has given up by then."""
        entry = entry_for(host, port)
        address = client.getpeername()[0]
        if entry not in self._opened:
            if entry not in self._callers:
                self._callers[entry] = self._playing.caller_at(address, time.time())
            if self._ask is None or not self._refusal(entry).can_be_offered:
                return False
            with self._holding(), self._question_lock:
                self._decide(entry)
            if entry not in self._opened:
                return False
            if _has_hung_up(client):  # its request must not be sent, as the task may send it again
                self._gave_up.add((address, entry))
                raise ConnectionAbortedError
        self._passed.add((address, entry))
        return True

    def note_blocked(self, entry: str) -> None:
        """Record and show a host that the proxy has refused."""
        if entry in self._refusals:
            return
        host, _colon, port = entry.partition(":")
        # A closed name is never looked up: that would already be a packet to the outside.
        is_open = entry in self._opened or self._rules.allows(host, int(port or 443))
        if is_open and leads_into_site(host, self._rules):
            self._in_site.add(entry)
        refusal = self._refusal(entry)
        if refusal.is_own:
            is_source = any(source.host == host for source in self._rules.sources)
            refusal = replace(
                refusal, variables=self._playing.variables_naming(host), is_apt_source=is_source
            )
        with self._lock:
            if self._refusals.setdefault(entry, refusal) is refusal:
                self._playing.show(f"blocked   {refusal.describe()}")

    def note_incident(self, incident: Incident) -> None:
        """Record and show a request that the proxy has not passed on."""
        if incident.cause is Cause.IN_SITE:
            self._in_site.add(incident.entry)
            self.note_blocked(incident.entry)
        elif incident.cause is Cause.HANG_UP:  # it counts only if its task then fails
            self._hang_ups[incident.client, incident.entry] = incident
        elif len(self._incidents) < MAX_INCIDENTS:
            self._record(incident, self._playing.caller_at(incident.client, incident.wall_s))

    def _record(self, incident: Incident, caller: Caller) -> None:
        detail = printable(incident.detail, 100).removesuffix(".")
        place = caller.task.place if caller.task else ""
        refusal = Refusal(
            incident.entry,
            kind_of(incident.entry),
            cause=incident.cause,
            detail=detail,
            caller=caller.describe(),
            place=place,
        )
        with self._lock:
            if self._incidents.setdefault((incident.entry, incident.cause, place), refusal) is refusal:
                self._playing.show(f"blocked   {refusal.describe()}")

    def close(self) -> None:
        """Ask no more, wait for the open question, and name what only the end of the tasks shows."""
        self._ask = None
        for incident in list(self._hang_ups.values()):
            caller = self._playing.caller_at(incident.client, incident.wall_s)
            if caller.task and caller.task.status in ("failed", "ignored"):
                self._record(incident, caller)
        with self._question_lock:
            missed = sorted({entry for _address, entry in self._gave_up - self._passed})
        if missed:
            self._playing.show(
                f"warning   A download from {listed(missed)} gave up before your answer, and was not tried "
                "again. If the site needs it, repeat `testbed up`."
            )

    def _refusal(self, entry: str) -> Refusal:
        task = self._callers.get(entry, Caller("")).task
        is_own = self._rules.is_original(entry.partition(":")[0]) or entry in self._in_site
        return Refusal(entry, kind_of(entry, task.action if task else ""), is_own)

    @contextlib.contextmanager
    def _holding(self) -> Iterator[None]:
        self._count_held(1)
        try:
            yield
        finally:
            self._count_held(-1)

    def _count_held(self, change: int) -> None:
        with self._lock:
            self._held_count += change
            self._playing.publish(self._held_count, self._yes_count)

    def _decide(self, entry: str) -> None:
        ask = self._ask
        if ask is None or entry in self._asked or entry in self._opened:
            return
        self._asked.add(entry)
        if leads_into_site(entry.partition(":")[0], self._rules):
            self._in_site.add(entry)
            return
        others = [name for name in with_redirects(entry)[1:] if self._is_still_to_decide(name)]
        caller = self._callers[entry]
        answer = ask(question(entry, others, caller, self._playing.file))
        if answer is None:
            self._ask = None
            self._playing.show("download  There is no answer, so all hosts that are not listed stay closed.")
        elif answer:
            self._yes_count += 1
            self._opened.update([entry, *others])
            self._write([entry, *others], caller.task.place if caller.task else "")

    def _is_still_to_decide(self, host: str) -> bool:
        is_decided = host in self._asked or host in self._opened or self._rules.allows(host, 443)
        is_notified = is_among(host, self._playing.notified_hosts)
        return not (is_decided or is_notified or host in self._rules.original_names)

    def _write(self, entries: Sequence[str], place: str) -> None:
        file = self._playing.file
        try:
            content = file.read_bytes()
            for entry in entries:
                content = with_host(content, DOWNLOADS, entry, place)
            replace_content(file, content)
        except (OSError, ValueError) as error:
            reason = getattr(error, "strerror", None) or error
            self._playing.show(
                f"warning   {file} cannot be changed: {reason}. Your yes holds only for now; "
                f"add to twin.downloads yourself: {', '.join(entries)}"
            )
        else:
            self._playing.show(f"opened    {listed(entries)}, now in twin.downloads of {file}")


def question(entry: str, redirects: Sequence[str], caller: Caller, file: Path) -> str:
    """Return the question whether to open a host. Pure."""
    kind = kind_of(entry)
    known_as = f", {kind.value}" if kind is HostKind.PACKAGES else ""
    lines = [f"{caller.host} wants to reach {entry}{known_as}."]
    if caller.task:
        lines.append(f"The task is {caller.task.name!r} ({caller.task.place}).")
    if redirects:
        lines.append(f"A yes also opens {listed(redirects)}, to which it sends its clients.")
    if kind is not HostKind.PACKAGES or any(host in ALSO_APIS for host in (entry, *redirects)):
        lines.append("Say no if it is an API or a webhook: some act even on a request that only reads.")
    lines.append("Pushes and other writes stay blocked.")
    lines.append(f"Open it for reading, and add it to twin.downloads in {file}? [y/N]")
    return "download  " + "\n          ".join(lines)


def find_caller(host: str | None, tasks: Sequence[TaskResult], wall_s: float) -> Caller:
    """Return the caller at a Unix time on a host, or on the controller if that is None. Pure.

    A delegated task is recorded for another host than the one that runs it.
    """
    latest = {task.host: task for task in tasks if task.began_wall_s <= wall_s}
    running = [task for task in latest.values() if task.status == "unfinished" or task.ended_wall_s >= wall_s]
    on_host = [task for task in running if task.host == host]
    candidates = on_host or sorted(running, key=lambda task: task.began_wall_s)
    return Caller(host or "Ansible", candidates[-1] if candidates else None)


def _has_hung_up(client: socket.socket) -> bool:
    poller = select.poll()
    poller.register(client, select.POLLRDHUP)
    return bool(poller.poll(0))
