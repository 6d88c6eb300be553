# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a twin reads outside the seal: the inventory and the vault's passwords. The lab keeps both in /run."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterator, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path

from ...module_utils.linux.files import read_json, write_text
from ...module_utils.mistake import Mistake
from ...module_utils.values import not_among, quoted
from ...module_utils.words import listed
from ..cluster.inventory_names import usable_groups
from ..cluster.repository_checksum import MAX_READ_BYTES, source_files
from ..cluster.twin_hosts import INPUTS, TwinLab
from ..inputs.validation import InputError, Source
from ..users_ansible.installation import UsersAnsible
from ..users_ansible.vault import (
    Ask,
    VaultPassword,
    Warn,
    passwords_in_files,
    split_vault_arguments,
    unlock,
    warn_at_terminal,
)
from . import handover
from .absent_hosts import AbsentHosts
from .authorities import listed_authorities
from .inventory import SiteInventory, read_inventory
from .logins import host_overrides, passwords_read_by
from .stand_in_setup import stand_in_contradictions


@dataclass(frozen=True)
class Inputs:
    """The inventory and the passwords; `checksum` is that of the repository when they were read."""

    inventory: SiteInventory
    passwords: list[VaultPassword]
    checksum: str
    read_passwords: Sequence[str] = ()
    """The variables for a login's password that the repository also reads."""


def read_inputs(lab: TwinLab, ansible: UsersAnsible, ask: Ask, warn: Warn = warn_at_terminal) -> Inputs:
    """Unlock the vault and read the inventory; raises InputError, also if `cluster.yml` contradicts it."""
    twin = lab.site.twin
    if missing := missing_playbooks(lab):
        raise InputError(missing)
    if problems := list(stand_in_contradictions(lab.site)):
        raise Source(lab.file).refused(problems)
    listed_authorities(lab)  # raises their mistakes before any host changes
    sources, _others = split_vault_arguments(twin.arguments, ansible.settings)
    diff = handover.own_folder()
    if diff:  # another revision may have its own password in a file
        known = [*handover.shared_passwords(diff.parent), *passwords_in_files(sources, ansible)]
        passwords = list(dict.fromkeys(known))
    else:
        passwords = unlock(sources, ansible, ask, warn)
    inventory = read_inventory(ansible, twin.inventories, passwords, twin.playbooks[0])
    # The lab of a diff has the hosts of both revisions.
    if not diff and (problems := list(_contradictions(lab, inventory))):
        raise Source(lab.file).refused(problems)
    read_passwords = passwords_read_by(
        repository_texts(lab, inventory), twin.stand_ins.given_secrets is not None
    )
    return Inputs(inventory, passwords, lab.checksum, read_passwords)


def repository_texts(lab: TwinLab, inventory: SiteInventory) -> Iterator[str]:
    """Yield the texts that may read a variable. The inventory's values include those in encrypted files."""
    yield from lab.site.twin.arguments
    yield json.dumps(inventory.variables)
    for path in source_files(lab.folder, lab.site.twin):
        with contextlib.suppress(OSError):  # Ansible reports it, if it needs the file
            if path.is_file() and path.stat().st_size <= MAX_READ_BYTES:
                yield path.read_text(encoding="utf-8", errors="replace")


def missing_playbooks(lab: TwinLab) -> list[Mistake]:
    """Return a problem for each playbook of a twin whose file does not exist."""
    return [
        Mistake("twin.playbooks", given=name, allowed=f"a file, from {lab.folder}", file=lab.file)
        for name in lab.site.twin.playbooks
        if name.endswith((".yml", ".yaml")) and not (lab.folder / name).is_file()
    ]


def _contradictions(lab: TwinLab, inventory: SiteInventory) -> Iterator[Mistake]:
    """Yield each node that the inventory lacks or has in other groups."""
    for place, node in enumerate(lab.cluster.nodes):
        if node.name not in inventory.hosts:
            yield not_among(f"nodes[{place}].name", node.name, inventory.hosts, ", the inventory's hosts")
            continue
        groups = usable_groups(inventory.groups_of(node.name))
        if set(groups) != set(node.groups):
            given = ", ".join(node.groups)
            allowed = ", ".join(groups)
            yield Mistake(
                f"nodes[{place}].groups", given=f"[{given}]", allowed=f"[{allowed}], as in the inventory"
            )


def differences(lab: TwinLab, inventory: SiteInventory) -> Iterator[str]:
    """Yield a sentence on each way in which the twin differs from the inventory."""
    yield from inventory.warnings
    absent = AbsentHosts(lab, inventory)
    if invisible := [name for name in absent.names if name not in absent.visible]:
        yield f"The twin leaves out {_some(invisible)}, as {lab.file} does not list them."
    if absent.visible:
        yield f"The twin lacks {_some(absent.visible)}, which templates still see (twin.other_hosts)."
    patterns = inventory.patterns()
    for term in patterns.terms(lab.site.twin.other_hosts):
        if not patterns.matches(term.lstrip("!&")):
            yield f"twin.other_hosts has {quoted(term)}, which matches no host of the inventory."
    for name, variables in host_overrides(lab.site, inventory).items():
        if name not in absent.names and (address := variables.get("ansible_host")):
            yield f"In the twin, the ansible_host of {name} is {address}, unlike in the inventory."


def _some(names: Sequence[str]) -> str:
    return listed(names) if len(names) <= 6 else f"{', '.join(names[:5])} and {len(names) - 5} more hosts"


def store(inputs: Inputs, folder: Path) -> None:
    """Keep the inputs for further deployments of the lab and its copies."""
    folder.parent.mkdir(0o700, exist_ok=True)
    folder.mkdir(0o700, exist_ok=True)
    write_text(folder / INPUTS, json.dumps(asdict(inputs)))


def stored(folder: Path) -> Inputs | None:
    """Return the inputs that a lab has kept; None if there are none, as after a reboot of this machine."""
    data = read_json(folder / INPUTS)
    if data is None:
        return None
    passwords = [VaultPassword(**vault) for vault in data["passwords"]]
    return Inputs(
        SiteInventory(**data["inventory"]), passwords, data["checksum"], data.get("read_passwords", ())
    )
