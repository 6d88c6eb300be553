# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The services of users who linger, and so have a systemd of their own from the boot on.

The service `web` of the user `app` is the unit `web.app.user.service`. A rootless Quadlet is such a service.
"""

from __future__ import annotations

import contextlib
import json
import pwd
import re
import subprocess
from collections.abc import Generator, Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import NamedTuple, Optional

from . import journal, unit_exits, unit_jobs
from .journal import Entry
from .unit_jobs import Starter

LINGERING = Path("/var/lib/systemd/linger")
ANSWER_S = 20
MAX_LINES = 200
OF_PACKAGES = ("/usr/lib/", "/lib/")
"""Every user gets the units in there, such as those of D-Bus and GnuPG."""
NAMING_UNITS = (
    "TriggeredBy",
    "UpheldBy",
    "RequiredBy",
    "BoundBy",
    "ConsistsOf",
    "Requires",
    "BindsTo",
    "PartOf",
)
"""The properties that name other units of the user."""
_TYPES = "service|socket|timer|path"
_NAME = re.compile(rf"(.+\..+)\.user(?:\.({_TYPES}))?")
_IN_MANAGER = re.compile(r"/user@(\d+)\.service/(?:[^/\n]+\.slice/)*([^/\n]+\.service)(?:/|$)", re.MULTILINE)
_CONTAINER = re.compile(r"/user@(\d+)\.service/.*/(?:libpod|docker)-[0-9a-f]{64}\.scope")


class User(NamedTuple):
    """A user who lingers."""

    name: str
    uid: int
    gid: int

    @property
    def manager(self) -> str:
        """The system unit of their systemd."""
        return f"user@{self.uid}.service"

    @property
    def systemctl(self) -> list[str]:
        """The command that reaches their systemd on its private socket, and so needs no D-Bus daemon."""
        identity = [f"--reuid={self.uid}", f"--regid={self.gid}", "--clear-groups"]
        return ["setpriv", *identity, "env", f"XDG_RUNTIME_DIR=/run/user/{self.uid}", "systemctl", "--user"]

    def ask(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        """Run their systemctl; the caller checks the exit status."""
        command = [*self.systemctl, *arguments]
        return subprocess.run(command, capture_output=True, text=True, check=False, timeout=ANSWER_S)

    def unit_for(self, own_name: str) -> str:
        """Return the testbed's name for one of their units; empty for a type that has none. Pure."""
        stem, _dot, kind = own_name.rpartition(".")
        return f"{stem}.{self.name}.user.{kind}" if kind in _TYPES.split("|") else ""


def is_of_user(unit: str) -> bool:
    """Return whether a name is that of a user's unit. Pure."""
    return _NAME.fullmatch(unit) is not None


def lingering() -> list[User]:
    """Return the users whose units run without a login."""
    users = []
    for path in sorted(LINGERING.glob("*")):
        with contextlib.suppress(KeyError):
            account = pwd.getpwnam(path.name)
            users.append(User(account.pw_name, account.pw_uid, account.pw_gid))
    return users


@dataclass(frozen=True)
class UserUnit:
    """A user's unit as a `HostedUnit`."""

    user: User
    own_name: str

    @property
    def starter(self) -> str:
        """The unit of the user's systemd."""
        return self.user.manager

    @cached_property
    def _shown(self) -> dict[str, str]:
        """All of its properties; none while the user's systemd is down."""
        lines = self.user.ask("show", "--", self.own_name).stdout.splitlines()
        return dict(line.split("=", 1) for line in lines if "=" in line)

    @property
    def pid(self) -> int:
        """Its main process; 0 unless it runs."""
        return int(self._shown.get("MainPID") or 0)

    @property
    def invocation(self) -> str:
        """What tells its last start from any other."""
        return self._shown.get("InvocationID", "")

    def properties(self, starter: Starter) -> dict[str, str]:
        """Return what `systemctl show` prints, with the testbed's names for the user's units."""
        # At a boot, logind starts the user's systemd late, and without a job that could be seen before.
        shown = self._shown or {"LoadState": "loaded", "ActiveState": "activating", "SubState": "start-pre"}
        renamed = {
            name: " ".join(filter(None, map(self.user.unit_for, shown.get(name, "").split())))
            for name in (*NAMING_UNITS, "Names")
        }
        return {**shown, **renamed, "Id": self.user.unit_for(shown.get("Id", self.own_name))}

    def command(self, verb: str) -> list[str]:
        """Return the command that starts, stops or restarts it."""
        return [*self.user.systemctl, verb, self.own_name]

    def run_job(self, verb: str, waits: bool) -> subprocess.CompletedProcess[str]:
        """Start, stop or restart it, even if it has reached its start limit."""
        if not self._shown:
            key = re.sub(r"\W", "_", f"{self.user.uid}_{self.own_name}")
            return unit_jobs.run(key, verb, self.command(verb), self.starter, waits)
        if verb != "stop":
            self.user.ask("reset-failed", "--", self.own_name)
        return self.user.ask(verb, *([] if waits else ["--no-block"]), "--", self.own_name)

    @property
    def journal_matches(self) -> list[str]:
        """The arguments of journalctl that select its lines, and those of the user's systemd on it."""
        owner = f"_SYSTEMD_OWNER_UID={self.user.uid}"
        return [owner, f"_SYSTEMD_USER_UNIT={self.own_name}", "+", owner, f"USER_UNIT={self.own_name}"]

    def last_lines(self, since_ns: int) -> Iterator[tuple[int, bytes]]:
        """Yield the time and the text of its last lines in the journal; raises OSError."""
        arguments = [f"--since=@{since_ns // 10**9}", f"--lines={MAX_LINES}", *self.journal_matches]
        for entry in journal.entries("MESSAGE", arguments):
            if isinstance(message := entry.get("MESSAGE"), str):
                yield int(entry["__REALTIME_TIMESTAMP"]) * 1000, message.encode()

    def newest_first(self) -> Generator[Entry, None, None]:
        """Yield the entries of the user's systemd on it, in the form of `unit_exits.newest_first`."""
        fields = f"{unit_exits.FIELDS},USER_INVOCATION_ID"
        of_manager = [f"_SYSTEMD_OWNER_UID={self.user.uid}", "_SYSTEMD_USER_UNIT=init.scope"]
        unit = self.user.unit_for(self.own_name)
        newest = journal.entries(fields, ["--reverse", *of_manager, f"USER_UNIT={self.own_name}"])
        with contextlib.closing(newest):
            for entry in newest:
                own = {**entry, "UNIT": unit, "INVOCATION_ID": entry.get("USER_INVOCATION_ID")}
                # A user's systemd does not log a clean end, but only the job that has stopped the unit.
                is_stopped = entry.get("MESSAGE_ID") == unit_exits.STOPPED
                yield {**own, "MESSAGE_ID": unit_exits.SUCCESS} if is_stopped else own


def named(units: Sequence[str]) -> dict[str, UserUnit]:
    """Return the users' units that have some of these names."""
    matches = list(filter(None, map(_NAME.fullmatch, units)))
    own = {}
    for user in lingering() if matches else ():
        for match in matches:
            stem = match[1].removesuffix(f".{user.name}")
            if stem != match[1]:
                own[match[0]] = UserUnit(user, f"{stem}.{match[2] or 'service'}")
    return own


def names() -> Iterator[str]:
    """Yield the names of the loaded services and sockets that users have written or generated."""
    for user in lingering():
        listing = user.ask("list-units", "--type=service,socket", "--all", "--output=json", "--no-pager")
        loaded = [unit["unit"] for unit in json.loads(listing.stdout or "[]") if unit["load"] == "loaded"]
        shown = user.ask("show", "--property=Id,FragmentPath", "--", *loaded).stdout if loaded else ""
        for block in filter(str.strip, shown.split("\n\n")):
            properties = dict(line.split("=", 1) for line in block.splitlines() if "=" in line)
            if not properties.get("FragmentPath", "").startswith(OF_PACKAGES):
                yield user.unit_for(properties["Id"])


def unit_in(groups: str) -> Optional[str]:
    """Return the lingering user's service in the text of /proc/PID/cgroup."""
    match = _IN_MANAGER.search(groups)
    if match is None or match[2].startswith("dbus"):
        return None
    return next((user.unit_for(match[2]) for user in lingering() if user.uid == int(match[1])), None)


def with_loose_containers() -> list[str]:
    """Return the users with a rootless container outside their services, which no unit stands for."""
    uids: set[int] = set()
    for path in Path("/proc").glob("[0-9]*/cgroup"):
        with contextlib.suppress(OSError):
            uids.update(map(int, _CONTAINER.findall(path.read_text(encoding="utf-8", errors="replace"))))
    return [account.pw_name for account in pwd.getpwall() if account.pw_uid in uids]


def groups_of(unit: UserUnit, top: str) -> list[str]:
    """Return the control groups of a unit in the hierarchy that is mounted at `top`."""
    manager = Path(f"{top}/user.slice/user-{unit.user.uid}.slice/{unit.starter}")
    slices = [manager, *manager.glob("*.slice"), *manager.glob("*.slice/*.slice")]
    return [str(each / unit.own_name) for each in slices]
