# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The options of `testbed new` for a twin, as people type them and in the form of `cluster.yml`."""

from __future__ import annotations

import os
import re
import shlex
import shutil
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from ....module_utils.mistake import Mistake
from ....module_utils.values import not_allowed, quoted
from ...cluster.twin import argument_problems
from ...inputs.arguments import LIMIT_OPTIONS, option_values
from ...inputs.secrets import marked_secrets
from ...inputs.validation import InputError
from ...users_ansible.installation import PROGRAM, UsersAnsible
from .files import Files, is_file, is_folder
from .yaml_bombs import refuse_bomb

USUAL_PLAYBOOKS = ("site.yml", "site.yaml")
SWITCHES = ("true", "false", "yes", "no", "on", "off", "0", "1", "none", "null")


@dataclass(frozen=True)
class TwinRequest:
    """What the user has typed. Paths start at the `project`, or else at the current folder."""

    inventories: Sequence[str] = ()
    playbooks: Sequence[str] = ()
    project: str | None = None
    arguments: Sequence[str] = ()
    load: str | None = None
    ansible_playbook: str | None = None
    hosts_per_group: int | None = None


def project_folder(request: TwinRequest, here: Path) -> Path:
    """Check the simple options, and return the folder in which the user runs Ansible; raises InputError."""
    folder = _expanded(request.project or ".", here)
    problems = [
        problem.under("arguments after --")
        for problem in argument_problems(list(request.arguments), "with --inventory")
    ]
    if not is_folder(folder):
        problems.append(
            Mistake("--project", given=quoted(request.project), allowed="the folder in which you run Ansible")
        )
    if request.load is not None and not request.load.strip():
        problems.append(Mistake("--load", given=quoted(request.load), allowed="a URL, or a shell command"))
    if problems := problems or list(_secret_problems(request)):
        raise InputError(problems)
    return folder


def _secret_problems(request: TwinRequest) -> Iterator[Mistake]:
    """Yield a problem for each option with a secret, as it would be written into a file of the project."""
    if _has_secret("\n".join(request.arguments)):
        allowed = "-e @FILE, which may be a vault, or a lookup such as {{ lookup('env', 'DB_PASSWORD') }}"
        yield Mistake("arguments after --", given="a secret, which cluster.yml would store", allowed=allowed)
    if _has_secret(request.load or ""):
        allowed = "the name of a variable in its place, as in postgresql://app:{{ db_password }}@HOST/app"
        yield Mistake("--load", given="a secret, which system.yml would store", allowed=allowed)


def _has_secret(text: str) -> bool:
    """Return whether a text has a secret, and not only a switch such as `use_auth=no`."""
    return any(value.lower() not in SWITCHES for value in marked_secrets(text))


def program_path(given: str | None, folder: Path, here: Path) -> str | None:
    """Return the user's ansible-playbook, which may be given by its folder or name; raises InputError."""
    if given is None:
        return None
    places = [_expanded(given, start) for start in (here, folder)]
    paths = [path for place in places for path in (place, place / PROGRAM, place / "bin" / PROGRAM)]
    if "/" not in given and (on_path := shutil.which(given)):
        paths.insert(0, Path(on_path).absolute())
    for path in paths:
        is_program = is_file(path) and os.access(path, os.X_OK) and "playbook" in path.name
        if is_program:
            return os.path.relpath(path, folder) if path.is_relative_to(here) else str(path)
    raise InputError(Mistake("--ansible-playbook", given=quoted(given), allowed=f"the path of {PROGRAM}"))


def inventory_paths(given: Sequence[str], ansible: UsersAnsible, here: Path) -> list[str]:
    """Return the inventories from the project's folder, by default ansible.cfg's; raises InputError."""
    folder = ansible.folder
    sources = []
    for name in given or ansible.settings.get("DEFAULT_HOST_LIST", ()):
        found = _locate(name, folder, here) or _locate(f"inventories/{name}", folder, here)
        is_list_of_hosts = "," in name and "/" not in name
        if not name or not (found or is_list_of_hosts):
            key = "--inventory" if given else "inventory in ansible.cfg"
            raise InputError(Mistake(key, given=quoted(name), allowed=f"a file or folder, from {folder}"))
        sources.append(found or name)
    if not sources:
        raise InputError(
            Mistake("--inventory", "missing, and ansible.cfg names none", allowed="a file or folder")
        )
    return list(dict.fromkeys(sources))


def playbook_paths(given: Sequence[str], files: Files, here: Path) -> list[str]:
    """Return the playbooks from the project's folder, by default site.yml; raises InputError."""
    folder = files.folder
    names = given or [name for name in USUAL_PLAYBOOKS if is_file(folder / name)][:1]
    if not names:
        choice = ", ".join(_playbooks_in(files)) or "the path of a playbook"
        raise InputError(Mistake("--playbook", f"missing, and {folder} has no site.yml", allowed=choice))
    paths = []
    for name in names:
        found = _locate(name, folder, here)
        is_in_collection = re.fullmatch(r"\w+(\.\w+)+\.(?!ya?ml$)\w+", name)
        if not (is_file(folder / found) if found else is_in_collection):
            others = list(_playbooks_in(files))
            reason = not_allowed(name, others) if others else f"given {quoted(name)}; allowed: a file"
            hint = "; repeat the option for several" if "," in name else ""
            raise InputError(Mistake("--playbook", f"{reason}, from {folder}{hint}"))
        paths.append(found or name)
    return paths


def _playbooks_in(files: Files) -> Iterator[str]:
    for path in sorted([*files.folder.glob("*.y*ml"), *files.folder.glob("playbooks/*.y*ml")]):
        if re.search(r"^[- ] +(hosts|[\w.]*import_playbook):", files.text(path), re.MULTILINE):
            yield files.name(path)


def _expanded(name: str, start: Path) -> Path:
    return Path(os.path.normpath(start / os.path.expanduser(name)))  # noqa: PTH111  # never raises


def _locate(name: str, folder: Path, here: Path) -> str | None:
    for path in (_expanded(name, folder), _expanded(name, here)):
        if is_file(path) or is_folder(path):
            is_near = path.is_relative_to(here) or not Path(name).expanduser().is_absolute()
            return os.path.relpath(path, folder) if is_near else str(path)
    return None


def host_limit(arguments: Sequence[str], files: Files) -> str:
    """Return the pattern of the last `--limit`, with the hosts of each `@FILE` in it; empty without one."""
    limits = ["", *option_values(arguments, *LIMIT_OPTIONS)]
    parts = []
    for part in limits[-1].split(","):
        is_file_name = part.startswith("@")
        parts += files.text(_expanded(part[1:], files.folder)).split() if is_file_name else [part]
    return ",".join(parts)


def extra_variables(arguments: Sequence[str], files: Files) -> dict[str, Any]:
    """Return the variables of `-e`, as far as they can be read; raises InputError for a YAML bomb."""
    variables: dict[str, Any] = {}
    for given in option_values(arguments, "-e", "--extra-vars"):
        try:
            if given.startswith("@"):
                data = files.data(_expanded(given[1:], files.folder))
            elif given.startswith(("{", "[")):
                refuse_bomb(os.fsencode(given), "--extra-vars")
                data = yaml.safe_load(given)
            else:
                data = dict(word.split("=", 1) for word in shlex.split(given) if "=" in word)
        except ValueError, RecursionError, yaml.YAMLError:
            continue
        if isinstance(data, dict):
            variables |= {str(name): value for name, value in data.items()}
    return variables
