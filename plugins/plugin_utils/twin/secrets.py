# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The secrets of a twin's site, which no quoted log line may show."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path

from ..inputs.secrets import is_certain_secret
from ..users_ansible.vault_texts import encrypted_values, named_texts
from .inputs import Inputs


def known_secrets(inputs: Inputs, files: Iterable[Path], given: Iterable[str] = ()) -> set[str]:
    """Return the vault's passwords, all that is encrypted in some files, and the inventory's passwords.

    The values that are `given` for the stand-in count too.
    """
    values = [*given, *(vault.password for vault in inputs.passwords)]
    for variables in inputs.inventory.variables.values():
        values += [text for name, text in named_texts(variables) if is_certain_secret(name, text)]
    values += encrypted_values(files, inputs.passwords)
    lines = (line.strip() for value in values for line in value.splitlines())
    return {line for line in lines if "{{" not in line}
