# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Decide about the hosts that a playbook calls and `twin.downloads` lacks: ask the user, or refuse."""

from __future__ import annotations

import contextlib
import select
import socket
import threading
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from ...module_utils.words import listed
from ..users_ansible.outcome import TaskResult
from .downloads import DownloadRules, entry_for
from .downloads_key import with_download
from .open_line import replace_content
from .outside_hosts import ALSO_APIS, HostKind, kind_of, with_redirects
from .proxy import leads_into_site
from .refusals import Refusal
from .stand_in_server.settings import is_among

Ask = Callable[[str], bool | None]
"""Puts a question to the user; returns None if there is no answer."""


@dataclass(frozen=True)
class Caller:
    """The host that has opened a connection, and the task that was running then."""

    host: str
    task: TaskResult | None = None


@dataclass(frozen=True)
class Playing:
    """What the gate needs of the playbook that is running."""

    file: Path
    """The twin's `cluster.yml`."""
    show: Callable[[str], None]
    caller_at: Callable[[str], Caller]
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
        self._gave_up: set[tuple[str, str]] = set()
        self._passed: set[tuple[str, str]] = set()

    @property
    def refusals(self) -> list[Refusal]:
        """The hosts that were refused, and are still closed."""
        with self._lock:
            return [
                refusal
                for refusal in self._refusals.values()
                if refusal.is_own or refusal.host not in self._opened
            ]

    def admits(self, host: str, port: int, client: socket.socket) -> bool:
        """Return whether the user has opened a host; raises OSError if the client has given up by then."""
        entry = entry_for(host, port)
        address = client.getpeername()[0]
        if entry not in self._opened:
            if entry not in self._callers:
                self._callers[entry] = self._playing.caller_at(address)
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
            refusal = Refusal(entry, refusal.kind, True, self._playing.variables_naming(host))
        with self._lock:
            if self._refusals.setdefault(entry, refusal) is refusal:
                self._playing.show(f"blocked   {refusal.describe()}")

    def close(self) -> None:
        """Ask no more, wait for the open question, and warn of each yes that came too late."""
        self._ask = None
        with self._question_lock:
            missed = sorted({entry for _address, entry in self._gave_up - self._passed})
        if missed:
            self._playing.show(
                f"warning   A download from {listed(missed)} gave up before your answer, and was not tried "
                "again. If the site needs it, repeat `testbed up`."
            )

    def _refusal(self, entry: str) -> Refusal:
        task = self._callers.get(entry, Caller("")).task
        name = entry.partition(":")[0].removesuffix(".")
        is_own = name in self._rules.original_names or entry in self._in_site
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
                content = with_download(content, entry, place)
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
        lines.append(
            "Say no if it is an API or a webhook: with real secrets, tasks could change real things."
        )
    lines.append(f"Open it, and add it to twin.downloads in {file}? [y/N]")
    return "download  " + "\n          ".join(lines)


def find_caller(host: str | None, tasks: Sequence[TaskResult]) -> Caller:
    """Return the caller of a connection from a host, or from the controller if that is None. Pure.

    A delegated task is recorded for another host than the one that runs it.
    """
    latest = {task.host: task for task in tasks}
    running = [task for task in latest.values() if task.status == "unfinished"]
    on_host = [task for task in running if task.host == host]
    candidates = on_host or sorted(running, key=lambda task: task.began_wall_s)
    return Caller(host or "Ansible", candidates[-1] if candidates else None)


def _has_hung_up(client: socket.socket) -> bool:
    poller = select.poll()
    poller.register(client, select.POLLRDHUP)
    return bool(poller.poll(0))
