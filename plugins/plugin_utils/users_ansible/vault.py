# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Unlock the user's vaults outside the seal, where a script for a password still reaches its store."""

from __future__ import annotations

import contextlib
import getpass
import os
import re
import signal
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ...module_utils.mistake import Mistake
from ..inputs.arguments import split_option
from ..inputs.validation import InputError
from .installation import UsersAnsible
from .password_script import run_password_script

PROMPT = "prompt"
FILE_OPTIONS = ("--vault-password-file", "--vault-pass-file")
ID_OPTION = "--vault-id"
ASKING_OPTIONS = ("--ask-vault-password", "--ask-vault-pass", "-J")
INTERRUPTED = (-signal.SIGINT, 128 + signal.SIGINT)
"""The exit statuses of a script after Ctrl-C."""
_VARIABLE = re.compile(r"\$(\w+)|\$\{([^}]*)\}", re.ASCII)

Ask = Callable[[str], str]
"""Asks the user for a password; raises InputError if nobody can answer."""
Warn = Callable[[str], None]


class ScriptInterrupted(InputError):
    """The user has stopped a script for a password."""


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
    identities = settings.get("DEFAULT_VAULT_IDENTITY_LIST", ())
    files = [settings["DEFAULT_VAULT_PASSWORD_FILE"]] if "DEFAULT_VAULT_PASSWORD_FILE" in settings else []
    given_files, others = split_option(arguments, *FILE_OPTIONS)
    given_identities, others = split_option(others, ID_OPTION)
    asks = settings.get("DEFAULT_ASK_VAULT_PASS") or any(option in others for option in ASKING_OPTIONS)
    sources = []
    for identity in (*identities, *given_identities):
        label, has_label, place = identity.partition("@")
        sources.append(VaultSource(label or default, place) if has_label else VaultSource(default, identity))
    sources += [VaultSource(default, file) for file in (*files, *given_files)]
    if asks:
        sources.append(VaultSource(default, PROMPT))
    return list(dict.fromkeys(sources)), [argument for argument in others if argument not in ASKING_OPTIONS]


def ask_at_terminal(question: str) -> str:
    """Ask for a password outside a playbook; raises InputError."""
    with contextlib.suppress(EOFError):
        if sys.stdin.isatty() and (answer := getpass.getpass(f"{question} ")):
            return answer
    raise InputError(
        Mistake("vault", given="no password", allowed="one at a terminal, or -- --vault-password-file FILE")
    )


def warn_at_terminal(warning: str) -> None:
    """Show a warning outside a playbook."""
    print(f"warning: {warning}", file=sys.stderr)


def unlock(
    sources: Sequence[VaultSource], ansible: UsersAnsible, ask: Ask, warn: Warn = warn_at_terminal
) -> list[VaultPassword]:
    """Return the passwords of the sources; raises InputError.

    As in Ansible, a file or a script that gives none is only a warning if another source gives one.
    """
    passwords = []
    failures: dict[VaultSource, InputError] = {}
    for source in sources:
        if source.place == PROMPT:
            passwords.append(VaultPassword(source.label, ask(f"Vault password ({source.label}):")))
            continue
        try:
            passwords.append(VaultPassword(source.label, _read_password(source, ansible)))
        except ScriptInterrupted:
            raise
        except InputError as error:
            failures[source] = error
    if failures and not passwords:
        raise InputError([mistake for error in failures.values() for mistake in error.mistakes])
    for source, failure in failures.items():
        warn(f"The vault id {source.label} has no password, so it is left out. {' '.join(failure.problems)}")
    return passwords


def passwords_in_files(sources: Sequence[VaultSource], ansible: UsersAnsible) -> Iterator[VaultPassword]:
    """Yield the passwords that need neither a prompt nor a script."""
    for source in sources:
        is_script = os.access(ansible.folder / _expand(source.place, ansible.environment), os.X_OK)
        if source.place != PROMPT and not is_script:
            with contextlib.suppress(InputError):
                yield VaultPassword(source.label, _read_password(source, ansible))


def _read_password(source: VaultSource, ansible: UsersAnsible) -> str:
    path = ansible.folder / _expand(source.place, ansible.environment)
    allowed = "a file with the password, or a script for it"
    try:
        if not path.is_file():
            raise InputError(Mistake("vault", given=str(path), allowed=allowed))
        if os.access(path, os.X_OK):
            password = _ask_script(path, source.label, ansible)
        else:
            password = path.read_text(encoding="utf-8", errors="surrogateescape").strip()
    except OSError as error:
        raise InputError(Mistake("vault", given=f"{path} ({error.strerror})", allowed=allowed)) from None
    if not password:
        raise InputError(Mistake("vault", given=f"{path}, whose password is empty", allowed=allowed))
    return password


def _expand(place: str, environment: Mapping[str, str]) -> str:
    """Return a path with the user's variables and home folder in it. An unknown variable stays as it is."""
    place = _VARIABLE.sub(lambda match: environment.get(match[1] or match[2], match[0]), place)
    if place.startswith("~/") and "HOME" in environment:  # under sudo, this process has another home
        return environment["HOME"] + place[1:]
    return os.path.expanduser(place)  # noqa: PTH111 (pathlib raises for an unknown user)


def _ask_script(path: Path, label: str, ansible: UsersAnsible) -> str:
    # Ansible tells a script which vault it needs only if the script's name ends like this.
    takes_label = path.stem.endswith("-client")
    done = run_password_script([str(path), *([ID_OPTION, label] if takes_label else [])], ansible)
    if done.returncode in INTERRUPTED:
        raise ScriptInterrupted(Mistake("vault", f"{path} was interrupted"))
    if done.returncode:
        raise ansible.failure(str(path), done)
    return done.stdout.strip("\r\n")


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
