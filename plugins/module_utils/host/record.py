# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The original state of a host, kept on the host from before the first change until all is restored.

Packages are installed in a *window*: opening it saves /etc with all contents, and closing it records what
changed, with the original content. If a reboot or a lost connection leaves a window open, the next call
closes it.
"""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path
from typing import Any, Optional

from ..linux.files import read_json, write_json
from ..paths import AGENT, ENROLMENT, STATE
from ..record_format import FORMAT, require_known_format
from . import files, packages
from .command import ask

BEFORE = STATE / "before"
ETC = Path("/etc")
# Other folders where maintainer scripts create files that no package owns, and how deep to search them.
PLACES = {
    "/home": 1,
    "/opt": 1,
    "/srv": 1,
    "/usr/local": 2,
    "/var/cache": 1,
    "/var/lib": 1,
    "/var/lib/systemd": 4,
    "/var/log": 1,
    "/var/mail": 1,
    "/var/spool": 1,
}
# Paths not restored as files: the testbed's own, the databases of dpkg and apt (purging restores them), logs.
NOT_OURS = (
    str(STATE),
    str(ENROLMENT.parent),
    "/etc/systemd/system/foundation-testbed-",
    "/usr/local/lib/foundation-testbed",
    "/var/lib/dpkg",
    "/var/lib/apt",
    "/var/log/journal",
)

Entry = dict[str, Any]


class Record:
    """The record of one host, in a folder that only root can read."""

    def __init__(self, folder: Path = BEFORE):
        self.folder = folder
        self.kept = folder / "files"
        self.path = folder / "record.json"
        self.window = folder / "window.json"
        self.archive = folder / "etc.tar"
        self.data: Entry = dict(read_json(self.path) or {})
        require_known_format(self.data, self.path)

    def __bool__(self) -> bool:
        return bool(self.data)

    @property
    def testbed_id(self) -> str:
        """The testbed that this host belongs to or is still leaving."""
        return str(self.data.get("testbed_id", ""))

    def begin(self, testbed_id: str) -> None:
        """Record the host's state before anything is changed."""
        self.kept.mkdir(parents=True, exist_ok=True)
        self.folder.chmod(0o700)
        self.data = {
            "format": FORMAT,
            "testbed_id": testbed_id,
            "state": "enrolling",
            "packages": dict(packages.present().whole),
            "manual": sorted(packages.manual()),
            "own": [str(path) for path in own_files()],
            "ansible": [str(home) for home in homes() if (home / ".ansible").exists()],
            "installed": [],
            "units": {},
            "paths": {},
            "files": {},
            "appeared": [],
            "accounts": {},
        }
        self.save()

    def save(self) -> None:
        """Write the record durably to the disk."""
        write_json(self.path, self.data, durable=True)

    def open_window(self, install: Iterable[str]) -> None:
        """Save /etc and the names of existing files; after that, the packages `install` may be installed."""
        if not self.window.exists():
            files.pack(ETC, self.archive)
            seen = {
                "etc": files.manifest(ETC),
                "names": files.names(PLACES),
                "enabled": enabled_units(),
                "accounts": accounts(),
            }
            write_json(self.window, seen, durable=True)
        self.data["installed"] = sorted({*self.data["installed"], *install} - set(self.data["packages"]))
        self.save()

    def close_window(self) -> None:
        """Record what has changed since the window was opened; does nothing if none is open."""
        seen = read_json(self.window)
        if seen is None:
            return
        changed = {
            path: pair
            for path, pair in files.differing(seen["etc"], files.manifest(ETC)).items()
            if not path.startswith(NOT_OURS)
        }
        files.unpack(
            self.archive,
            [path for path, (was, _) in changed.items() if was and path not in self.data["files"]],
            self.kept,
        )
        self.data.update(
            files=merged(self.data["files"], changed),
            appeared=sorted({*self.data["appeared"], *_appeared(seen["names"], files.names(PLACES))}),
            accounts={
                book: sorted({*self.data["accounts"].get(book, ()), *names} - set(seen["accounts"][book]))
                for book, names in accounts().items()
            },
        )
        self.save()
        self.window.unlink()
        self.archive.unlink(missing_ok=True)

    def newly_enabled(self) -> list[str]:
        """Return the units that were enabled since the window was opened."""
        seen = read_json(self.window)
        return [] if seen is None else sorted(set(enabled_units()) - set(seen["enabled"]))

    def keep_path(self, path: Path) -> None:
        """Save a file or a folder, with everything in it, before a role changes it."""
        if str(path) in self.data["paths"]:
            return
        entries = files.manifest(path)
        for name, entry in entries.items():
            if entry["kind"] == "file":
                (self.kept / files.kept_name(name)).write_bytes(Path(name).read_bytes())
                (self.kept / files.kept_name(name)).chmod(0o600)
        self.data["paths"][str(path)] = entries


def merged(
    recorded: dict[str, list[Optional[Entry]]], changed: dict[str, tuple[Optional[Entry], Optional[Entry]]]
) -> dict[str, list[Optional[Entry]]]:
    """Merge a window's changes into earlier ones: keep the first "before" and the last "after"."""
    fresh = {
        path: [recorded[path][0] if path in recorded else was, now] for path, (was, now) in changed.items()
    }
    return {**recorded, **fresh}


def _appeared(before: Iterable[str], after: Iterable[str]) -> list[str]:
    return [path for path in files.topmost(set(after) - set(before)) if not path.startswith(NOT_OURS)]


def account_names(book: str) -> list[str]:
    """Return the names in the text of a file such as /etc/passwd. Pure."""
    return [line.split(":", 1)[0] for line in book.splitlines() if ":" in line]


def accounts() -> dict[str, list[str]]:
    """Return the users and groups of this host, by file."""
    books = ("/etc/passwd", "/etc/group")
    return {book: account_names(Path(book).read_text(encoding="utf-8")) for book in books}


def enabled_units() -> list[str]:
    """Return the enabled unit files."""
    done = ask("systemctl", "list-unit-files", "--state=enabled", "--no-legend", "--no-pager", "--plain")
    return sorted(line.split()[0] for line in done.stdout.splitlines() if line.strip())


def own_files() -> list[Path]:
    """Return the testbed's files in /etc, its agent's folder, and what its services left."""
    inside = sorted(ENROLMENT.parent.iterdir()) if ENROLMENT.parent.is_dir() else []
    folders = [AGENT.parent, *STATE.parent.glob(f"{STATE.name}-*"), *Path("/run").glob(f"{STATE.name}*")]
    return [path for path in [*inside, ENROLMENT.parent, *folders] if path.exists()]


def homes() -> list[Path]:
    """Return the home folders where Ansible may have left its temporary files."""
    return [Path("/root"), *sorted(path for path in Path("/home").glob("*") if path.is_dir())]
