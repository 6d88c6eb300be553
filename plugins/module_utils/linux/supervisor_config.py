# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The programs that supervisor is told to run on this host, from its units and its configuration files.

The files also answer while supervisord is down, and they have settings that it does not report.
"""

from __future__ import annotations

import configparser
import contextlib
import glob
import os
import re
import socket
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Optional

from .files import text_of

SUPERVISOR = "supervisor"
SUFFIX = f".{SUPERVISOR}.service"
UNIT_FOLDERS = ("/etc/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system")
USUAL_FILES = ("/etc/supervisord.conf", "/etc/supervisor/supervisord.conf")
"""Where supervisord looks without the option `-c`."""
MAX_PROCESSES = 100
"""Of one section."""
_COMMAND = re.compile(r"^ExecStart=.*?(/\S*/|)supervisord\b(?![./])(.*)", re.MULTILINE)
_FILE_OPTION = re.compile(r"\s(?:-c\s*|--configuration[= ])[\"']?(/[^\s\"']+)")
_TRUE = ("true", "yes", "on", "1")

Sections = Mapping[str, Mapping[str, str]]


@dataclass(frozen=True)
class Daemon:
    """One supervisord: its `unit`, its main `file`, and how it is reached."""

    unit: str
    file: str
    client: str = "supervisorctl"
    url: str = ""
    login: str = field(default="", repr=False)
    log: str = ""
    includes: Sequence[str] = ()
    """The patterns of the files that it also reads."""


@dataclass(frozen=True)
class Definition:
    """One process of a `section` such as `program:worker`; `numprocs` gives a section several."""

    daemon: Daemon
    section: str
    file: str
    group: str
    name: str
    autostart: bool = True
    autorestart: str = "unexpected"
    """`true`, `false` or `unexpected`."""
    exit_codes: Sequence[str] = ("0",)
    start_retries: int = 3
    start_s: int = 1
    user: str = ""

    @property
    def full_name(self) -> str:
        """What supervisorctl calls it."""
        return f"{self.group}:{self.name}"

    @property
    def unit(self) -> str:
        """The unit that stands for it, such as `worker.supervisor.service`."""
        name = self.name if self.name.startswith(self.group) else f"{self.group}-{self.name}"
        return re.sub(r"[^A-Za-z0-9_.-]", "_", name) + SUFFIX


def is_program(unit: str) -> bool:
    """Return whether a unit's name is that of a program under supervisor. Pure."""
    return unit.endswith((SUFFIX, f".{SUPERVISOR}"))


def may_be_daemon(unit: str) -> bool:
    """Return whether a unit is named like one that runs supervisord. Pure."""
    return SUPERVISOR in unit and not is_program(unit)


_last: dict[str, tuple[object, list[Definition]]] = {}


def definitions() -> list[Definition]:
    """Return the programs of each supervisord that a client can reach."""
    programs: dict[str, Definition] = {}
    for unit, client, file in _commands():
        for one in _read_again(unit, client, file):
            programs.setdefault(one.unit, one)
    return list(programs.values())


def _commands() -> Iterator[tuple[str, str, str]]:
    """Yield the unit, the client and the main file of each supervisord; an administrator's come first."""
    paths: dict[str, Path] = {}
    for folder in UNIT_FOLDERS:
        for path in sorted(Path(folder).glob(f"*{SUPERVISOR}*.service")):
            paths.setdefault(path.resolve().name, path)
    for unit, path in paths.items():
        drop_ins = sorted(Path(UNIT_FOLDERS[0], f"{unit}.d").glob("*.conf"))
        text = "\n".join(map(text_of, [path, *drop_ins])).replace("\\\n", " ")
        for folder, options in _COMMAND.findall(text)[-1:]:
            files = _FILE_OPTION.findall(options) or [name for name in USUAL_FILES if Path(name).exists()]
            if files:
                yield unit, f"{folder}supervisorctl", files[0]


def _read_again(unit: str, client: str, file: str) -> list[Definition]:
    """Return a daemon's programs; its files are parsed again only after a change."""
    version, programs = _last.get(unit, (None, []))
    if programs and version == _version(programs[0].daemon):
        return programs
    try:
        programs = read_definitions(unit, client, file)
    except (configparser.Error, ValueError, KeyError, TypeError):  # supervisord would refuse it too
        return programs
    if programs:
        _last[unit] = (_version(programs[0].daemon), programs)
    return programs


def _version(daemon: Daemon) -> list[tuple[str, int]]:
    changes = []
    for name in _files(daemon.file, daemon.includes):
        with contextlib.suppress(OSError):
            changes.append((name, Path(name).stat().st_ctime_ns))
    return changes


def _files(main: str, includes: Sequence[str]) -> list[str]:
    return [main, *(name for pattern in includes for name in sorted(glob.glob(pattern)))]  # noqa: PTH207


def read_definitions(unit: str, client: str, file: str) -> list[Definition]:
    """Return the programs in a main file and in those that it includes; raises what `_read_again` catches."""
    patterns = _sections(file).get("include", {}).get("files", "").split()
    includes = [os.path.normpath(Path(file).parent / _expand(pattern)) for pattern in patterns]
    sections: dict[str, dict[str, str]] = {}
    first_files: dict[str, str] = {}
    for name in _files(file, includes):
        for section, settings in _sections(name).items():
            sections.setdefault(section, {}).update(settings)  # a later file amends a section
            first_files.setdefault(section, name)
    url, login = _way_in(sections)
    log = _expand(sections.get("supervisord", {}).get("logfile", ""))
    daemon = Daemon(unit, file, client, url, login, log, tuple(includes))
    return list(programs_in(sections, daemon, first_files)) if url else []


def _sections(file: str) -> Sections:
    parser = configparser.RawConfigParser(inline_comment_prefixes=(";", "#"), strict=False)
    parser.read_string(text_of(Path(file)).replace("%(here)s", str(Path(file).parent)))
    return {name: dict(parser[name]) for name in parser.sections()}


def _way_in(sections: Sections) -> tuple[str, str]:
    """Return the URL and the login that supervisorctl uses; no URL if the daemon takes no commands."""
    has_server = "unix_http_server" in sections or "inet_http_server" in sections
    if not (has_server and "supervisorctl" in sections and "rpcinterface:supervisor" in sections):
        return "", ""
    client = sections["supervisorctl"]
    login = f"{client['username']}:{client.get('password', '')}" if "username" in client else ""
    return _expand(client.get("serverurl", "http://localhost:9001")), _expand(login)


def programs_in(sections: Sections, daemon: Daemon, files: Mapping[str, str]) -> Iterator[Definition]:
    """Yield each process that some sections define; `files` has the file of each section. Pure."""
    groups = {
        member.strip(): section.partition(":")[2].strip()
        for section, settings in sections.items()
        if section.startswith("group:")
        for member in settings.get("programs", "").split(",")
    }
    for section, settings in sections.items():
        kind, _colon, program = (part.strip() for part in section.partition(":"))
        if kind not in ("program", "fcgi-program"):
            continue
        group = groups.get(program, program)
        first = _number(settings.get("numprocs_start"), 0)
        count = min(_number(settings.get("numprocs"), 1), MAX_PROCESSES)
        restart = settings.get("autorestart", "unexpected").lower()
        for number in range(first, first + count):
            values = {"program_name": program, "group_name": group, "process_num": number, "numprocs": count}
            yield Definition(
                daemon=daemon,
                section=section,
                file=files[section],
                group=group,
                name=_expand(settings.get("process_name", program), values),
                autostart=settings.get("autostart", "true").lower() in _TRUE,
                autorestart=restart if restart == "unexpected" else str(restart in _TRUE).lower(),
                exit_codes=tuple(code.strip() for code in settings.get("exitcodes", "0").split(",")),
                start_retries=_number(settings.get("startretries"), 3),
                start_s=_number(settings.get("startsecs"), 1),
                user=settings.get("user", ""),
            )


def _number(text: Optional[str], default: int) -> int:
    return int(text) if text and text.isdecimal() else default


def _expand(text: str, values: Optional[Mapping[str, object]] = None) -> str:
    """Fill in `%(name)s`. A text with a variable of supervisord's environment stays as it is."""
    try:
        return text % {"host_node_name": socket.gethostname(), **(values or {})}
    except (KeyError, ValueError, TypeError):
        return text
