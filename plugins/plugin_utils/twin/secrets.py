# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The secrets of a twin's site, which no quoted log line may show."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path

import yaml
from ansible.errors import AnsibleError
from ansible.parsing.vault import VaultLib, VaultSecret

from ..cluster.repository_checksum import MAX_READ_BYTES
from ..inputs.secrets import is_certain_secret
from ..users_ansible.vault import VaultPassword
from .inputs import Inputs

MAX_DEPTH = 10
_VAULT = re.compile(rb"\$ANSIBLE_VAULT;\S+(?:\s+[0-9a-f]{2,}(?=\s|$))+")


def known_secrets(inputs: Inputs, files: Iterable[Path]) -> set[str]:
    """Return the vault's passwords, all that is encrypted in some files, and the inventory's passwords."""
    values = [vault.password for vault in inputs.passwords]
    for variables in inputs.inventory.variables.values():
        values += [text for name, text in _texts(variables) if is_certain_secret(name, text)]
    if inputs.passwords:
        for path in files:
            values += _in_vaults(_content(path), inputs.passwords)
    lines = (line.strip() for value in values for line in value.splitlines())
    return {line for line in lines if "{{" not in line}


def _content(path: Path) -> bytes:
    with contextlib.suppress(OSError):
        if path.is_file() and path.stat().st_size <= MAX_READ_BYTES:
            return path.read_bytes()
    return b""


def _in_vaults(content: bytes, passwords: Sequence[VaultPassword]) -> Iterator[str]:
    """Yield the values of an encrypted file, or the encrypted values of a plain one."""
    keys = [(one.label, VaultSecret(one.password.encode(errors="surrogateescape"))) for one in passwords]
    for match in _VAULT.finditer(content):
        try:
            text = VaultLib(keys).decrypt(b"\n".join(match[0].split())).decode(errors="replace")
        except AnsibleError:  # it is for another site, whose password is not known
            continue
        yield from _values_of_file(text) if match.start() == 0 else [text]


def _values_of_file(text: str) -> list[str]:
    with contextlib.suppress(yaml.YAMLError, RecursionError):
        if isinstance(data := yaml.load(text, yaml.CBaseLoader), dict):
            return [value for _name, value in _texts(data)]
    return [text]


def _texts(data: object, name: object = "", depth: int = 0) -> Iterator[tuple[object, str]]:
    """Yield each text in some data, with the key that it stands under."""
    if isinstance(data, str):
        yield name, data
    elif isinstance(data, Mapping) and depth < MAX_DEPTH:
        for key, value in data.items():
            yield from _texts(value, key, depth + 1)
    elif isinstance(data, list) and depth < MAX_DEPTH:
        for value in data:
            yield from _texts(value, name, depth + 1)
