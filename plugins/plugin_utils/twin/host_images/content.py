# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the root of a user's image has, read without running any of its programs."""

from __future__ import annotations

import configparser
import contextlib
import re
from collections.abc import Iterator
from pathlib import Path

from ....module_utils.containers.cgroup_version import systemd_version
from ....module_utils.lab.apt_entries import entries_in
from ....module_utils.lab.apt_sources import mirror_lists
from ....module_utils.lab.root_files import path_below, read_below
from ..downloads import AptSource, apt_sources

PROGRAM_FOLDERS = ("usr/bin", "usr/sbin", "bin", "sbin", "usr/local/bin", "usr/local/sbin")
# The testbed's units name these by their paths.
FILES = {"systemd": "lib/systemd/systemd", "sshd": "usr/sbin/sshd", "Python": "usr/bin/python3"}
SYSCTL = "lib/systemd/systemd-sysctl"
VM_FILES = {"init": "sbin/init", "depmod": "sbin/depmod", "modprobe": "sbin/modprobe"}
PROGRAMS = ("nft", "ip", "sh", "sed", "install", "getent", "useradd", "nsenter", "unshare", "mountpoint")
OLDEST_PYTHON = (3, 9)
OLDEST_SYSTEMD = 242
"""The first with `NetworkNamespacePath`, by which the testbed reaches a host."""
REPOSITORY_KEYS = ("baseurl", "mirrorlist", "metalink")
MAX_FILES = 200


def has_program(root: Path, name: str) -> bool:
    """Return whether an image has a program in a usual folder."""
    return any(path_below(root, f"{folder}/{name}").is_file() for folder in PROGRAM_FOLDERS)


def has_apt(root: Path) -> bool:
    """Return whether the testbed can install packages in an image."""
    return has_program(root, "apt-get") and has_program(root, "dpkg")


def applies_kernel_settings(root: Path) -> bool:
    """Return whether an image's hosts would apply their files in sysctl.d at boot."""
    return path_below(root, SYSCTL).is_file()


def missing_parts(root: Path, is_vm: bool = False) -> list[str]:
    """Return what an image lacks to be a host."""
    files = FILES | VM_FILES if is_vm else FILES
    missing = [f"{name} (/{path})" for name, path in files.items() if not path_below(root, path).is_file()]
    python = _python_version(root)
    if python and python < OLDEST_PYTHON:
        missing.append("Python {}.{} (/usr/bin/python3 is {}.{})".format(*OLDEST_PYTHON, *python))
    systemd = systemd_version(root)
    if systemd and systemd < OLDEST_SYSTEMD:
        missing.append(f"systemd {OLDEST_SYSTEMD} (it has {systemd})")
    return missing + [name for name in PROGRAMS if not has_program(root, name)]


def _python_version(root: Path) -> tuple[int, int] | None:
    """Return the version in the name of the program that python3 leads to, if it has one."""
    version = re.search(r"python(\d)\.(\d{1,2})m?$", path_below(root, FILES["Python"]).name)
    return (int(version[1]), int(version[2])) if version else None


def repositories(root: Path) -> list[AptSource]:
    """Return the archives that an image's apt or dnf would ask."""
    return apt_sources([*_apt_texts(root), *_dnf_texts(root)])


def _apt_texts(root: Path) -> Iterator[str]:
    folder = "etc/apt/sources.list.d"
    further = [f"{folder}/{name}" for name in _names_in(root, folder) if name.endswith((".list", ".sources"))]
    for file in ("etc/apt/sources.list", *further):
        for entry in entries_in(file, read_below(root, file)):
            yield entry.uri
            yield from (read_below(root, name) for name in mirror_lists(entry.uri))


def _dnf_texts(root: Path) -> Iterator[str]:
    folder = "etc/yum.repos.d"
    for name in _names_in(root, folder):
        sections = configparser.ConfigParser(interpolation=None, strict=False)
        with contextlib.suppress(configparser.Error):  # dnf reports it
            sections.read_string(read_below(root, f"{folder}/{name}") if name.endswith(".repo") else "")
        for section in sections.values():
            if (section.get("enabled") or "1").lower() not in ("0", "false", "no", "off"):
                yield from (section.get(key) or "" for key in REPOSITORY_KEYS)


def _names_in(root: Path, folder: str) -> list[str]:
    return sorted(path.name for path in path_below(root, folder).glob("*"))[:MAX_FILES]
