# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a twin's host has, as far as a change may alter it. No content of a file leaves the host."""

from __future__ import annotations

import contextlib
import hashlib
import os
import re
import shutil
import subprocess
from collections.abc import Iterator, Sequence
from itertools import islice
from pathlib import Path
from typing import Any

from ..linux import processes, service_units
from .enrolment import require_own_host

MAX_BYTES = 2**18
"""Only so much of a file is searched for words."""
MAX_FILES_IN_FOLDER = 2000
MAX_WORDS = 300
LOGS = Path("/var/log")
LISTINGS = (
    ["dpkg-query", "--show", "--showformat=${db:Status-Status} ${Package} ${Version}\n"],
    ["rpm", "--query", "--all", "--queryformat=installed %{NAME} %{VERSION}-%{RELEASE}\n"],
)
_COMMENT = re.compile(r"(?m)^\s*[#;].*")
_PATH = re.compile(r"""(?<=[\s"'`=^(])/[A-Za-z._][\w./~-]{0,100}(?=[\s"'`;,$({*?>\\]|\Z)""", re.ASCII)
_ALTERNATIVES = re.compile(r"\^(/[\w/-]{0,100})\((?:\?:)?([\w|-]{1,200})\)(/?)", re.ASCII)
_NUMBER = re.compile(r"(?<![\w.])(?:\d{1,3}(?:\.\d{1,3}){3}|\d{2,5})(?![\w.])", re.ASCII)
_ERROR = re.compile(r"(?i)error|crit|fail|fatal|exception|refused|denied")


def host_contents(check: bool, files: list[str], units: list[str], names: list[str]) -> dict[str, Any]:
    """Return the packages, the main process of some units, and the checksum and the words of some files."""
    return {
        "packages": dict(_packages()),
        "pids": {name: state.main_pid for name, state in zip(units, service_units.show(units))},
        "files": {name: _describe(Path(name), names) for name in files if os.path.lexists(name)},
    }


def paths_in(text: str) -> list[str]:
    """Return what may be the paths of URLs in a file of settings. Pure."""
    settings = _COMMENT.sub("", text)
    found = _PATH.findall(settings)
    for start, names, end in _ALTERNATIVES.findall(settings):
        found += [f"{start}{name}{end}" for name in names.split("|") if name]
    return list(dict.fromkeys(path for path in found if ".." not in path))[:MAX_WORDS]


def words_in(text: str, names: Sequence[str]) -> list[str]:
    """Return the ports, the addresses, and those of some hosts' `names` that a file has. Pure."""
    settings = _COMMENT.sub("", text)
    own = [name for name in names if re.search(rf"(?<![\w-]){re.escape(name)}(?![\w-])", settings)]
    return list(dict.fromkeys([*own, *_NUMBER.findall(settings)]))[:MAX_WORDS]


def is_of_file_system(path: str) -> bool:
    """Return whether a path names a file rather than a page. /media is usually empty, and a page."""
    top = Path("/", path.split("/")[1])
    with contextlib.suppress(OSError):
        return any(top.iterdir())
    return top.exists()


def _packages() -> Iterator[tuple[str, str]]:
    for command in LISTINGS:
        if shutil.which(command[0]):
            done = subprocess.run(command, capture_output=True, errors="replace", check=False, timeout=60)
            yield from re.findall(r"(?m)^installed (\S+) (\S+)$", done.stdout)


def _describe(top: Path, names: Sequence[str]) -> dict[str, Any]:
    digest = hashlib.sha256()
    paths = sorted(islice(top.rglob("*"), MAX_FILES_IN_FOLDER)) if top.is_dir() else [top]
    text = ""
    for path in paths:
        with contextlib.suppress(OSError):
            status = path.stat()
            digest.update(os.fsencode(f"{path} {status.st_mode} {status.st_size}"))
            if path.is_file():
                with path.open("rb") as file:
                    content = file.read(MAX_BYTES)
                digest.update(content)
                if path == top and b"\0" not in content:
                    text = content.decode(errors="replace")
    return {
        "checksum": digest.hexdigest()[:16],
        "paths": [path for path in paths_in(text) if not is_of_file_system(path)],
        "words": words_in(text, names),
    }


def errors_about(check: bool, paths: list[str], since_wall_s: float) -> dict[str, Any]:
    """Return the last error that a log has about the request for each of some paths."""
    errors = {}
    for source, line in _recent_lines(since_wall_s):
        if _ERROR.search(line):
            for path in paths:
                if re.search(rf"(GET|:) {re.escape(path)}( |$)", line):
                    errors[path] = [source, re.sub(r"^[\d/: -]{19,}", "", line)[:300]]
    return {"errors": errors}


def _recent_lines(since_wall_s: float) -> Iterator[tuple[str, str]]:
    """Yield the lines of the journal and of the logs of errors, each with the name of its program."""
    command = ["journalctl", "--quiet", "--no-pager", "--lines=2000", f"--since=@{int(since_wall_s)}"]
    journal = subprocess.run(command, capture_output=True, errors="replace", check=False, timeout=20).stdout
    yield from re.findall(r"(?m)^.*? ([\w.@-]+)\[\d+\]: (.*)$", journal)
    for log in LOGS.glob("*/*error*log"):
        with contextlib.suppress(OSError), log.open("rb") as file:
            if log.stat().st_mtime >= since_wall_s:
                file.seek(max(log.stat().st_size - MAX_BYTES, 0))
                lines = file.read().decode(errors="replace").splitlines()
                yield from ((log.parent.name, line) for line in lines)


def restart_outdated(check: bool, units: list[str]) -> dict[str, Any]:
    """Restart those of some units that still use a program or a library which an upgrade has replaced."""
    require_own_host()
    outdated = [unit for unit in units if any(map(_uses_replaced_file, processes.of_units([unit])))]
    for unit in outdated:
        with contextlib.suppress(subprocess.TimeoutExpired):  # the look at the site shows what has come of it
            service_units.systemctl("restart", "--", unit)
    return {"restarted": outdated}


def _uses_replaced_file(process: processes.Process) -> bool:
    with contextlib.suppress(OSError):
        maps = Path(f"/proc/{process.pid}/maps").read_text(encoding="utf-8", errors="replace")
        return bool(re.search(r"(?m) /(usr|lib|opt|s?bin)\S* \(deleted\)$", maps))
    return False
