# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The controller's side of the stand-in for secrets: its files in the seal, and the keys that it answered."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Collection, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from pydantic import TypeAdapter, ValidationError

from ..inputs.printable import printable
from ..records.stood_in import StoodIn, add_stood_in, forget_stood_in
from ..users_ansible import secret_plugin
from ..users_ansible.outcome import TaskResult
from ..users_ansible.secret_hooks import FAILED_FILE, GIVEN_FILE, KEYS_FILE
from ..users_ansible.secret_plugin import FOLDER, PACKAGE
from ..users_ansible.secret_values import ANY_FIELD
from .seal import Seal
from .survey.obstacles import few

Given = Mapping[str, str] | None
"""The values that the user gives; None if the twin has no stand-in for secrets."""
MODULES = ("secret_answers", "secret_hooks", "secret_stores", "secret_values", "sops_files")


class FailedLookup(NamedTuple):
    """A lookup that has asked a real store of secrets in vain."""

    name: str
    wall_s: float


def place_secret_hooks(seal: Seal, given: Given) -> None:
    """Write the files that `secret_plugin` loads."""
    seal.add_file(f"{FOLDER}/{PACKAGE}/__init__.py", "")
    for name in MODULES:
        source = Path(secret_plugin.__file__).with_name(f"{name}.py")
        seal.add_file(f"{FOLDER}/{PACKAGE}/{source.name}", source.read_text(encoding="utf-8"))
    if given is not None:
        seal.add_file(f"{FOLDER}/{GIVEN_FILE}", json.dumps(given))


def record_keys(seal: Seal, given: Given) -> None:
    """Add the keys that were answered in a seal to the lab's list of stand-ins; raises OSError."""
    if given is None:
        forget_stood_in(seal.lab.home, lambda entry: entry.kind == "secrets")
        return
    keys = shown_keys(sorted(set(parse_records(seal.read_file(f"{FOLDER}/{KEYS_FILE}"), str))))
    add_stood_in(seal.lab.home, [StoodIn(kind="secrets", name=key) for key in ("", *keys)])


def read_failed_lookups(seal: Seal) -> list[FailedLookup]:
    """Return the lookups that have failed in a seal without the stand-in."""
    return parse_records(seal.read_file(f"{FOLDER}/{FAILED_FILE}"), FailedLookup)


def parse_records[Record](lines: str, record_type: type[Record]) -> list[Record]:
    """Return the intact records in a file of the hooks, to which any task could have written. Pure."""
    adapter = TypeAdapter(record_type)
    records = []
    for line in lines.split("\n"):
        with contextlib.suppress(ValidationError):
            records.append(adapter.validate_json(line))
    return records


def lookups_behind(failed_tasks: Sequence[TaskResult], lookups: Sequence[FailedLookup]) -> list[str]:
    """Return the lookups that may have caused a playbook's failure; a playbook can ignore others. Pure.

    Without a failed task, Ansible has failed at a template of the playbook itself.
    """
    names = set()
    for lookup in lookups:
        is_in_task = any(task.began_wall_s <= lookup.wall_s <= task.ended_wall_s for task in failed_tasks)
        if is_in_task or not failed_tasks:
            names.add(lookup.name)
    return sorted(names)


def shown_keys(keys: Sequence[str]) -> list[str]:
    """Return the keys without those of open mappings whose fields are among them. Pure."""

    def has_fields(key: str) -> bool:
        start = key.removesuffix(ANY_FIELD)
        return any(other != key and other.startswith(start) for other in keys)

    return [key for key in keys if not (key.endswith(ANY_FIELD) and has_fields(key))]


def unused_values_warning(given: Given, stood_in: Collection[StoodIn]) -> str:
    """Return a warning if the user gives a value for a key that no lookup has asked for. Pure."""
    asked = {entry.name for entry in stood_in if entry.kind == "secrets"}
    unused = [key for key in given or () if key not in asked]
    if not unused:
        return ""
    return printable(f"twin.stand_ins.secrets gives {few(unused)}, but no lookup has asked for such a key.")


def advise_stand_in(lookups: Sequence[str], file: str) -> str:
    """Return what to do after lookups in a store of secrets have failed. Pure."""
    return (
        f"A lookup in a store of secrets has failed: {printable(few(lookups))}. A twin cannot reach an "
        f"outside store. To answer with made-up values, set twin.stand_ins.secrets to true in {file}."
    )
