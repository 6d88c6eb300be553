# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Unlock the user's vaults outside the seal, where a script for a password still reaches its store."""

from __future__ import annotations

import contextlib
import getpass
import os
import sys
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ...module_utils.mistake import Mistake
from ..inputs.validation import InputError
from .installation import UsersAnsible

PROMPT = "prompt"
FILE_OPTIONS = ("--vault-password-file", "--vault-pass-file")
ID_OPTION = "--vault-id"
ASKING_OPTIONS = ("--ask-vault-password", "--ask-vault-pass", "-J")

Ask = Callable[[str], str]
"""Asks the user for a password; raises InputError if nobody can answer."""


@dataclass(frozen=True)
class VaultSource:
    """Where the password of a vault id comes from: a file, a script, or `PROMPT`."""

    label: str
    place: str


@dataclass(frozen=True)
class VaultPassword:
    """The password of a vault id."""

    label: str
    password: str = field(repr=False)


def split_vault_arguments(
    arguments: Sequence[str], settings: Mapping[str, Any]
) -> tuple[list[VaultSource], list[str]]:
    """Return the vault's sources in Ansible's settings and arguments, and the other arguments. Pure."""
    default = settings.get("DEFAULT_VAULT_IDENTITY", "default")
    identities = list(settings.get("DEFAULT_VAULT_IDENTITY_LIST", ()))
    files = [settings["DEFAULT_VAULT_PASSWORD_FILE"]] if "DEFAULT_VAULT_PASSWORD_FILE" in settings else []
    asks = bool(settings.get("DEFAULT_ASK_VAULT_PASS"))
    others = []
    remaining = iter(arguments)
    for argument in remaining:
        option, has_value, value = argument.partition("=")
        if option in FILE_OPTIONS:
            files.append(value if has_value else next(remaining, ""))
        elif option == ID_OPTION:
            identities.append(value if has_value else next(remaining, ""))
        elif argument in ASKING_OPTIONS:
            asks = True
        else:
            others.append(argument)
    sources = []
    for identity in identities:
        label, has_label, place = identity.partition("@")
        sources.append(VaultSource(label or default, place) if has_label else VaultSource(default, identity))
    sources += [VaultSource(default, file) for file in files]
    if asks:
        sources.append(VaultSource(default, PROMPT))
    return list(dict.fromkeys(sources)), others


def ask_at_terminal(question: str) -> str:
    """Ask for a password outside a playbook; raises InputError."""
    with contextlib.suppress(EOFError):
        if sys.stdin.isatty() and (answer := getpass.getpass(f"{question} ")):
            return answer
    raise InputError(
        Mistake("vault", given="no password", allowed="one at a terminal, or -- --vault-password-file FILE")
    )


def unlock(sources: Sequence[VaultSource], ansible: UsersAnsible, ask: Ask) -> list[VaultPassword]:
    """Return the password of each source; raises InputError."""
    return [VaultPassword(source.label, _password(source, ansible, ask)) for source in sources]


def _password(source: VaultSource, ansible: UsersAnsible, ask: Ask) -> str:
    if source.place == PROMPT:
        return ask(f"Vault password ({source.label}):")
    is_in_home = source.place.startswith("~/")
    path = (
        Path(ansible.environment["HOME"], source.place[2:]) if is_in_home else ansible.folder / source.place
    )
    if not path.is_file():
        raise InputError(
            Mistake("vault", given=str(path), allowed="a file with the password, or a script for it")
        )
    if not os.access(path, os.X_OK):
        return path.read_text(encoding="utf-8", errors="surrogateescape").strip()
    # Ansible tells a script which vault it needs only if the script's name ends like this.
    takes_label = path.stem.endswith("-client")
    return ansible.output([str(path), *([ID_OPTION, source.label] if takes_label else [])]).strip("\r\n")


def vault_environment(passwords: Sequence[VaultPassword], folder: Path, seen_as: Path) -> dict[str, str]:
    """Write the passwords into a private folder, and return the variables by which Ansible uses only these.

    `seen_as` is the folder's path for Ansible.
    """
    environment = {"ANSIBLE_ASK_VAULT_PASS": "false"}
    identities = []
    for number, vault in enumerate(passwords):
        name = f"vault-{number}"
        (folder / name).write_text(vault.password + "\n", encoding="utf-8", errors="surrogateescape")
        (folder / name).chmod(0o644)
        identities.append(f"{vault.label}@{seen_as / name}")
    if passwords:
        environment["ANSIBLE_VAULT_IDENTITY_LIST"] = ",".join(identities)
        environment["ANSIBLE_VAULT_PASSWORD_FILE"] = str(seen_as / "vault-0")
    return environment
