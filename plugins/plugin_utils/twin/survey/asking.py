# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ask the user's own Ansible about their repository. None of these commands runs a task."""

from __future__ import annotations

import importlib.util
import json
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path

from ....module_utils.mistake import Mistake
from ...inputs.validation import InputError
from ...users_ansible.installation import UsersAnsible
from ..inventory import SiteInventory
from .files import files_below, is_encrypted, is_folder

DEFAULT_ROLES_PATH = ("~/.ansible/roles", "/usr/share/ansible/roles", "/etc/ansible/roles")
MAX_ERROR_LINES = 20
# The keys at the top of a file of variables, or all keys if it is indented, as JSON is.
_TOP_KEY = re.compile(r"""^["']?(\w+)["']?[ \t]*:""", re.MULTILINE)
_ANY_KEY = re.compile(r"""(\w+)["']?[ \t]*:""")
_REDIRECT = re.compile(r"^    (\w+):\n      redirect: (\w+\.\w+)\.", re.MULTILINE)


def check_syntax(ansible: UsersAnsible, arguments: Sequence[str], vault: Mapping[str, str]) -> list[str]:
    """Return Ansible's lines on a failed syntax check; raises InputError if it refuses the arguments."""
    done = ansible.run([str(ansible.program), "--syntax-check", *arguments], vault)
    if refusal := re.search(r"^ansible-playbook: error: (.*)", done.stderr, re.MULTILINE):
        raise InputError(Mistake("arguments after --", f"ansible-playbook says: {refusal[1]}"))
    if not done.returncode:
        return []
    error = re.search(r"^(ERROR!|\[ERROR\])", done.stderr, re.MULTILINE)
    lines = done.stderr[error.start() if error else 0 :].strip().splitlines()
    return [line for line in lines if line.strip()][:MAX_ERROR_LINES] or [f"exit status {done.returncode}"]


def installed_collections(ansible: UsersAnsible, playbook_folders: Iterable[Path]) -> dict[str, Path] | None:
    """Return the `ansible_collections` folder of each collection; None if this Ansible cannot list them."""
    with ansible.private_folder() as folder:
        done = ansible.run(
            [ansible.beside("ansible-galaxy"), "collection", "list", "--format=json"],
            {"ANSIBLE_GALAXY_TOKEN_PATH": str(folder / "token"), "ANSIBLE_GALAXY_CACHE_DIR": str(folder)},
        )
    try:
        listing = {} if "None of the provided paths" in done.stderr else json.loads(done.stdout)
    except ValueError:
        return None
    collections = {name: Path(place) for place, names in listing.items() for name in names}
    for place in (folder / "collections/ansible_collections" for folder in playbook_folders):
        collections |= {f"{path.parent.name}.{path.name}": place for path in place.glob("*/*")}
    return collections


def roles_path(ansible: UsersAnsible) -> list[Path]:
    """Return the folders in which the user's Ansible looks for roles, besides those of a playbook."""
    home = ansible.environment.get("HOME", "/root")
    given = ansible.settings.get("DEFAULT_ROLES_PATH", DEFAULT_ROLES_PATH)
    return [ansible.folder / re.sub("^~(?=/)", lambda _: home, name) for name in given]


def module_redirects() -> dict[str, str]:
    """Return the collection of each module that has left Ansible's core, without importing Ansible."""
    spec = importlib.util.find_spec("ansible")
    if spec is None or spec.origin is None:
        return {}
    text = Path(spec.origin).with_name("config").joinpath("ansible_builtin_runtime.yml").read_text("utf-8")
    modules = re.split(r"\n  \w+:\n", text.partition("\n  modules:\n")[2], maxsplit=1)[0]
    return {name: place for name, place in _REDIRECT.findall(modules) if place != "ansible.builtin"}


def secret_names(
    ansible: UsersAnsible, sources: Sequence[str], inventory: SiteInventory, vault: Mapping[str, str]
) -> set[str]:
    """Return the variables that vaults beside inventories and playbooks give the hosts; raises InputError."""
    paths = [ansible.folder / source for source in sources]
    folders = dict.fromkeys(path if is_folder(path) else path.parent for path in paths)
    files = [
        str(path) for folder in folders for path in _variable_files(folder, inventory) if is_encrypted(path)
    ]
    names: set[str] = set()
    for file in files:
        text = ansible.output([ansible.beside("ansible-vault"), "view", file], {**vault, "PAGER": "cat"})
        is_plain_yaml = _TOP_KEY.search(text) and not re.search(r"^(<<|\{|\?)", text, re.MULTILINE)
        names.update((_TOP_KEY if is_plain_yaml else _ANY_KEY).findall(text))
    return names


def _variable_files(folder: Path, inventory: SiteInventory) -> Iterator[Path]:
    groups = {*inventory.listing, "all", "ungrouped"}
    for subfolder, names in (("group_vars", groups), ("host_vars", set(inventory.members("all")))):
        for path in sorted((folder / subfolder).glob("*")):
            if path.name in names or (path.stem in names and path.suffix in (".yml", ".yaml", ".json")):
                yield from files_below(path) if is_folder(path) else [path]


def refuse_encrypted_hosts(folder: Path, sources: Sequence[str]) -> None:
    """Raise InputError if the list of hosts is itself a vault, whose content `cluster.yml` would show."""
    for source in sources:
        path = folder / source
        for file in files_below(path) if is_folder(path) else [path]:
            is_list_of_hosts = not {"group_vars", "host_vars"} & set(file.relative_to(path).parts)
            if is_list_of_hosts and is_encrypted(file):
                given = f"{source}, whose hosts are in a vault"
                allowed = (
                    "one whose names and addresses may be written to cluster.yml. Or write that file yourself"
                )
                raise InputError(Mistake("--inventory", given=given, allowed=allowed))
