# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the packages that tasks install and Debian lacks, and those that tasks take for granted."""

from __future__ import annotations

import platform
import re
import subprocess
from collections.abc import Collection, Iterator, Sequence
from functools import cache
from pathlib import PurePath

from .hosts import Host
from .obstacles import SERVICE_MODULES, few, with_places
from .plays import Task
from .releases import RELEASES, Release
from .variables import UNKNOWN, Variables, leaves

MIN_PACKAGES = 50000
"""With fewer names, this machine has no list of Debian's main archive."""
TIMEOUT_S = 60
INSTALLING_MODULES = ("apt", "package", "pip", "command", "shell", "raw")
SOURCE_MODULES = ("apt_repository", "deb822_repository", "command", "shell", "raw", "script")
MODULE_PACKAGES = {"expect": "python3-pexpect", "ufw": "ufw", "git": "git"}
"""What a module needs on its host. Unlike Debian, an Ubuntu server has these from the start."""
SERVICE_PACKAGES = ("rsyslog", "ufw", "systemd-timesyncd")
PROGRAM_PACKAGES = {
    "netplan": "netplan.io",
    "add-apt-repository": "software-properties-common",
    "apt-add-repository": "software-properties-common",
}
RESOLVER = "systemd-resolved"
RESOLVER_PACKAGE_SINCE = "22.10"
_NAMES = re.compile(r"\nP(?:ackage|rovides): (.*)")  # a fixed start is found many times faster than `^`
_PACKAGE = re.compile(r"([a-z0-9][a-z0-9+.-]+)(=\S+)?")


@cache
def available_packages(release: Release) -> Collection[str] | None:
    """Return the names that apt accepts; None unless this machine has the lists of the twin's release."""
    if release not in RELEASES:
        return None
    try:
        if platform.freedesktop_os_release().get("VERSION_CODENAME") != release.codename:
            return None
        listing = subprocess.run(
            ["apt-cache", "dumpavail"], capture_output=True, errors="replace", timeout=TIMEOUT_S, check=True
        )
    except OSError, subprocess.SubprocessError:
        return None
    names = parse_names(listing.stdout)
    return names if len(names) >= MIN_PACKAGES else None


def parse_names(listing: str) -> set[str]:
    """Return the real and virtual packages in the output of `apt-cache dumpavail`. Pure."""
    lines = _NAMES.findall(f"\n{listing}")
    return {part.strip().partition(" ")[0] for line in lines for part in line.split(",")}


def missing_packages(
    hosts: Sequence[Host], available: Collection[str] | None, release: Release
) -> Iterator[str]:
    """Yield a sentence on the packages that a host must install before it has a source of its own. Pure."""
    if available is None:
        return
    places: dict[str, str] = {}
    for host in hosts:
        for task in host.tasks:
            if _may_add_source(host, task):
                break
            if task.module in ("apt", "package") and host.must_succeed(task):
                for name in _installed_by(host, task, release):
                    if name not in available:
                        places.setdefault(name, task.place)
    if places:
        yield f"{release} has no package {with_places(places)}."


def assumed_packages(hosts: Sequence[Host], release: Release) -> Iterator[str]:
    """Yield a sentence on the packages that a task needs and no earlier task names. Pure."""
    if release.package_manager != "apt":
        return
    places: dict[str, str] = {}
    for host in hosts:
        earlier = ""
        for task in host.tasks:
            name = _needed_by(host, task, release)
            is_needed = name and host.must_succeed(task) and not task.is_delegated
            if is_needed and name.removeprefix("python3-") not in earlier:
                places.setdefault(name, task.place)
            if task.module in INSTALLING_MODULES:
                words = host.words_in(task)
                may_install_anything = UNKNOWN in (host.words_in(task, "loop") if task.loop else words)
                if may_install_anything:
                    break
                earlier += words
    if places:
        yield (
            f"Tasks need {with_places(places)}, which the twin's hosts lack. "
            f"If yours have that, add `packages: [{', '.join(places)}]` under `image` in cluster.yml."
        )


def snap_tasks(hosts: Sequence[Host]) -> Iterator[str]:
    """Yield a sentence on the tasks that install snaps. Pure."""
    places = [task.place for host in hosts for task in host.tasks if _installs_snap(host, task)]
    if places:
        yield f"Tasks install snaps ({few(places)}), which need `provider: vm`, and are untested there."


def _installs_snap(host: Host, task: Task) -> bool:
    if task.module in ("command", "shell"):
        return "snap install" in host.words_in(task)
    return task.short_module == "snap" and task.arguments.get("state") != "absent"


def _needed_by(host: Host, task: Task, release: Release) -> str:
    if task.module in ("command", "shell"):
        program = host.words_in(task, "line", "cmd", "argv").split()[:1]
        return PROGRAM_PACKAGES.get(PurePath(*program).name, "")
    if task.module in ("copy", "template") and host.words_in(task, "dest").startswith("/etc/netplan/"):
        return PROGRAM_PACKAGES["netplan"]
    if task.module not in SERVICE_MODULES:
        return MODULE_PACKAGES.get(task.short_module, "")
    service = host.words_in(task, "name").removesuffix(".service")
    if service == RESOLVER:  # Debian has it only on request, and it is part of systemd on an older Ubuntu
        is_package = release.distribution == "Ubuntu" and release.version >= RESOLVER_PACKAGE_SINCE
        return RESOLVER if is_package else ""
    return service if service in SERVICE_PACKAGES else ""


def _may_add_source(host: Host, task: Task) -> bool:
    if task.module in SOURCE_MODULES or "deb" in task.arguments:
        return True
    return "/etc/apt/sources" in host.words_in(task, "dest", "path")


def _installed_by(host: Host, task: Task, release: Release) -> Iterator[str]:
    """Yield the plain names that a task installs; not patterns, or what only Ansible can resolve."""
    arguments = task.arguments
    if arguments.get("state", "present") not in ("present", "latest", "installed"):
        return
    given = arguments.get("name") or arguments.get("pkg") or arguments.get("package")
    items = host.variables.resolve(task.loop)
    if isinstance(items, list):
        names = [Variables({"item": item}, release.facts).resolve(given) for item in items]
    else:
        names = [host.variables.resolve(given)]
    for _path, text in leaves(names):
        matches = (_PACKAGE.fullmatch(part.strip()) for part in text.split(","))
        yield from (match[1] for match in matches if match)
