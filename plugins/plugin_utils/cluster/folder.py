# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Tell the files of an inventory's folder apart: the description, its keys and packages, other inventories.

Ansible reads every file of the folder as an inventory, and takes any line of plain words for a host.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

from ..inputs.source_file import read_source
from ..inputs.validation import InputError

NAMES = ("cluster.yml", "cluster.yaml")
# The keys whose values are local files, besides those in `image.files`, which start with a slash.
PATH_KEYS = {"known_hosts", "key", "ca", "image", "debs"}
GROUP_KEYS = {"hosts", "children", "vars"}
HEAD_BYTES = 2**16
_PEM = re.compile(rb"^-----BEGIN [A-Z0-9 ]+-----\r?$", re.MULTILINE)
# A line of known_hosts, authorized_keys or a public key's file.
_SSH_KEY = re.compile(rb"^(@\S+ )?(\|\S+ |[^\s#;=]+ )?(ssh|ecdsa|sk)-\S+ AAAA", re.MULTILINE)


def is_companion(path: Path) -> bool:
    """Return whether a file beside or below a description is a key, a certificate, or named in it."""
    descriptions = [folder / name for folder in path.parents for name in NAMES if (folder / name).is_file()]
    return bool(descriptions) and (
        path.name.startswith("known_hosts")
        or any(path.resolve() in _named_files(description) for description in descriptions)
        or holds_keys(_head(path))
    )


def holds_keys(head: bytes) -> bool:
    """Return whether a file that starts like this has keys or certificates, and is not a program. Pure."""
    return not head.startswith((b"#!", b"\x7fELF")) and bool(_PEM.search(head) or _SSH_KEY.search(head))


def is_foreign(path: Path) -> bool:
    """Return whether a file with the name of a description is for another plugin, or lists groups."""
    try:
        data = yaml.load(path.read_bytes(), yaml.BaseLoader)  # accepts Ansible's tags
    except OSError, yaml.YAMLError, RecursionError:
        return False
    if not isinstance(data, dict) or "testbed_id" in data:
        return False
    if "plugin" in data:
        return "testbed" not in data["plugin"]
    return any(isinstance(group, dict) and GROUP_KEYS & set(group) for group in data.values())


def _named_files(description: Path) -> set[Path]:
    """Return the files that a description names; an ssh key's path starts at the current folder."""
    folders = (description.resolve().parent, Path())
    with contextlib.suppress(InputError, RuntimeError, ValueError):  # reading the description reports it
        names = set(_paths(read_source(description)[0], is_path=False))
        return {(folder / Path(name).expanduser()).resolve() for name in names for folder in folders}
    return set()


def _paths(data: Any, is_path: bool) -> Iterator[str]:
    if isinstance(data, dict):
        for key, value in data.items():
            yield from _paths(value, key in PATH_KEYS or str(key).startswith("/"))
    elif isinstance(data, list):
        for value in data:
            yield from _paths(value, is_path)
    elif is_path and isinstance(data, str):
        yield data


def _head(path: Path) -> bytes:
    with contextlib.suppress(OSError), path.open("rb") as file:
        return file.read(HEAD_BYTES)
    return b""
