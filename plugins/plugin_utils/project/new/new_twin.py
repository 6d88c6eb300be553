# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Write the files of a twin beside a user's Ansible repository, without changing any of theirs."""

from __future__ import annotations

import contextlib
import os
import sys
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial
from ipaddress import IPv4Address, IPv4Network
from pathlib import Path

import yaml

from ....module_utils.mistake import Mistake
from ....module_utils.words import counted, printable
from ...cluster.description import parse_cluster
from ...inputs.arguments import LOGIN_PROMPT_OPTIONS, option_values
from ...inputs.validation import InputError
from ...twin.inventory import LOCAL_NAMES, SiteInventory, read_inventory
from ...twin.survey import asking, writing
from ...twin.survey.files import MAX_FILES, Files
from ...twin.survey.hosts import describe_hosts
from ...twin.survey.obstacles import Installation
from ...twin.survey.packages import available_packages
from ...twin.survey.plays import PlayReader
from ...twin.survey.proposal import Survey, propose
from ...twin.survey.releases import ANY_RELEASE, Release
from ...twin.survey.request import (
    TwinRequest,
    extra_variables,
    host_limit,
    inventory_paths,
    playbook_paths,
    program_path,
    project_folder,
)
from ...twin.survey.surroundings import find_surroundings
from ...twin.survey.system_clues import site_distributions
from ...twin.survey.trial_hosts import read_vagrantfiles, trial_systems
from ...users_ansible.installation import AnsibleFailed, UsersAnsible, find_ansible
from ...users_ansible.vault import (
    VaultPassword,
    ask_at_terminal,
    split_vault_arguments,
    unlock,
    vault_environment,
)
from ..location import CLUSTERS
from .naming import check_name, lab_identity
from .new_files import place_cluster, refuse_existing, write_files
from .schema_links import with_schemas

NEXT = """
Check {cluster}, and search for FILL IN. Next, as root:
  testbed up{option}
  testbed grid{option}
  testbed down{option}"""


@dataclass(frozen=True)
class NewTwin:
    """The text of each file to write, by path; `summary` says what was read."""

    files: Mapping[str, str]
    summary: Sequence[str]
    warnings: Sequence[str]


def new_twin(name: str, request: TwinRequest, say: Callable[[str], object] = print) -> dict[str, object]:
    """Write a twin into the current folder, and say what will not work in it; raises InputError."""
    here = Path.cwd()
    twin = plan_twin(name, request, here)
    cluster = next(iter(twin.files))
    has_other_clusters = any(here.glob(CLUSTERS))
    write_files(here, twin.files)
    for line in (*twin.summary, *(f"wrote {path}" for path in twin.files)):
        say(line)
    for warning in twin.warnings:
        say(f"\nwarning: {warning}")
    option = f" -i {Path(cluster).parent}" if has_other_clusters else ""
    say(NEXT.format(cluster=cluster, option=option))
    return {}


def plan_twin(name: str, request: TwinRequest, here: Path) -> NewTwin:
    """Read a repository, and return its twin with `cluster.yml` first; raises InputError."""
    check_name(name)
    folder = project_folder(request, here)
    refuse_existing(name, here)
    program = program_path(request.ansible_playbook, folder, here)
    ansible = find_ansible(folder, program)
    files = Files(folder)
    inventories = inventory_paths(request.inventories, ansible, here)
    playbooks = playbook_paths(request.playbooks, files, here)
    testbed_id, number = lab_identity(name, here)
    survey, warnings = _survey(ansible, files, inventories, playbooks, request.arguments, number)
    _refuse_taken_name(name, survey, ansible)
    proposal = propose(survey, request.hosts_per_group)

    cluster, about_file = place_cluster(name, here, ansible, inventories)
    warnings += about_file
    how_to_run = {
        "folder": os.path.relpath(folder.resolve(), (here / cluster).resolve().parent),
        "inventories": inventories,
        "playbooks": playbooks,
        "arguments": request.arguments,
        "ansible_playbook": program,
    }
    texts = {
        cluster: writing.cluster_text(name, testbed_id, how_to_run, proposal),
        f"roles/{name}/system.yml": writing.system_text(name, request.load),
        f"scenarios/{name}_killed.yml": writing.scenario_text(name, proposal),
    }
    parse_cluster(yaml.safe_load(texts[cluster]), f"the proposed {cluster}", {name}, here)
    count = counted(len(survey.hosts), "host")
    if len(proposal.hosts) < len(survey.hosts):
        count = f"{len(proposal.hosts)} of {count}"
    summary = [
        f"ansible   {ansible.program} {ansible.version}",
        f"site      {count} of {', '.join(inventories)}",
        f"system    {printable(survey.distributions.summary())}",
    ]
    return NewTwin(
        with_schemas(texts, here), summary, [*warnings, *(printable(one, 1000) for one in proposal.warnings)]
    )


def _refuse_local_servers(inventory: SiteInventory) -> None:
    """Raise InputError if the only hosts are servers that configure themselves.

    Such a host could as well be the controller under another name, so only the user can say that it is not.
    """
    local = [name for name in inventory.members("all") if name not in LOCAL_NAMES]
    if local and not inventory.hosts:
        raise InputError(
            Mistake(
                "--inventory",
                given=f"only hosts with ansible_connection=local, such as {printable(local[0], 100)}",
                allowed="a host that Ansible logs in to",
                advice="for a server that configures itself, as with ansible-pull, give a copy of the "
                "inventory without that variable",
            )
        )


def _survey(
    ansible: UsersAnsible,
    files: Files,
    inventories: Sequence[str],
    playbooks: Sequence[str],
    arguments: Sequence[str],
    number: int,
) -> tuple[Survey, list[str]]:
    """Return what a repository holds, and warnings on reading it; raises InputError."""
    folder = ansible.folder
    asking.refuse_encrypted_hosts(folder, inventories)
    vaults, others = split_vault_arguments(arguments, ansible.settings)
    passwords = unlock(vaults, ansible, ask_at_terminal)
    checked = [
        *(f"--inventory={source}" for source in inventories),
        *(argument for argument in others if argument not in LOGIN_PROMPT_OPTIONS),
        "--",
        *playbooks,
    ]
    files.bombs.check_inventories(inventories)
    files.bombs.check_folders((folder / playbooks[0]).parent)
    extra = extra_variables(arguments, files)
    limit = host_limit(arguments, files)
    vagrantfiles = read_vagrantfiles(files)
    with ansible.private_folder() as private, ThreadPoolExecutor() as pool:
        collections = asking.installed_collections(ansible, [(folder / one).parent for one in playbooks])
        collections_path = list(dict.fromkeys((collections or {}).values()))
        read_plays = partial(_read_plays, files, playbooks, asking.roles_path(ansible), collections_path)
        # The reader refuses YAML bombs, so it goes before the commands in which Ansible would expand them.
        plays = read_plays(ANY_RELEASE).plays
        vault = vault_environment(passwords, private, private)
        syntax = pool.submit(asking.check_syntax, ansible, checked, vault)
        inventory = _read_hosts(ansible, inventories, passwords, playbooks[0])
        secrets = asking.secret_names(ansible, [*inventories, playbooks[0]], inventory, vault)
        syntax_errors = syntax.result()

    _refuse_local_servers(inventory)
    # The facts of a distribution choose tasks and files, so the plays are read again once it is known.
    hosts = list(describe_hosts(inventory, plays, extra, secrets, ANY_RELEASE, limit).values())
    distributions = site_distributions(hosts, trial_systems(files, vagrantfiles, hosts))
    reader = read_plays(distributions.release)
    plays = reader.plays
    hosts = list(describe_hosts(inventory, plays, extra, secrets, distributions.release, limit).values())
    texts = files.texts_below(folder)
    installation = Installation(
        ansible.version,
        collections,
        asking.module_redirects(),
        own_modules={Path(name).stem for name in texts if "library" in Path(name).parts},
        requirements={name: text for name, text in texts.items() if Path(name).match("*requirements.y*ml")},
    )
    users = [ansible.settings.get("DEFAULT_REMOTE_USER", ""), *option_values(arguments, "-u", "--user")]
    survey = Survey(
        hosts,
        plays,
        installation,
        find_surroundings(hosts, plays, texts, vagrantfiles, _routes(), number),
        memory_bytes=os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES"),
        distributions=distributions,
        default_user=users[-1],
        default_python=ansible.settings.get("INTERPRETER_PYTHON", ""),
        packages=available_packages(distributions.release),
        unread_playbooks=reader.unread,
    )
    warnings = ["\n  ".join(["The syntax check fails:", *syntax_errors])] if syntax_errors else []
    warnings += inventory.warnings
    if files.is_cut_short:
        warnings.append(
            f"The repository is too large to read; the proposal rests on up to {MAX_FILES:,} files."
        )
    return survey, warnings


def _read_plays(
    files: Files,
    playbooks: Sequence[str],
    roles_path: Sequence[Path],
    collections_path: Sequence[Path],
    release: Release,
) -> PlayReader:
    reader = PlayReader(files, roles_path, collections_path, release)
    for playbook in playbooks:
        reader.read_named(playbook, files.folder)
    return reader


def _read_hosts(
    ansible: UsersAnsible, inventories: Sequence[str], passwords: Sequence[VaultPassword], playbook: str
) -> SiteInventory:
    """Read the inventory; raises InputError, with advice if a vault's password is missing."""
    try:
        return read_inventory(ansible, inventories, passwords, playbook)
    except AnsibleFailed as error:
        if passwords or not any("vault" in line for line in error.last_lines):
            raise
        advice = "For a vault, end the command with `-- --vault-password-file FILE` or `-- --ask-vault-pass`."
        raise InputError([*error.mistakes, advice]) from None


def _routes() -> list[IPv4Network]:
    """Return the networks to which this machine has a route of their own."""

    def address(field: str) -> IPv4Address:
        return IPv4Address(int(field, 16).to_bytes(4, sys.byteorder))

    with contextlib.suppress(OSError):
        rows = [line.split() for line in Path("/proc/net/route").read_text("utf-8").splitlines()[1:]]
        networks = (IPv4Network(f"{address(row[1])}/{address(row[7])}") for row in rows)
        return [network for network in networks if network.prefixlen >= 8]
    return []


def _refuse_taken_name(name: str, survey: Survey, ansible: UsersAnsible) -> None:
    """Raise InputError if the twin's role would hide one of the user's, or has the name of a host."""
    is_role = any(name in play.roles for play in survey.plays) or any(
        os.path.lexists(folder / name) for folder in asking.roles_path(ansible)
    )
    if is_role or any(host.name == name for host in survey.hosts):
        what = "role" if is_role else "host"
        raise InputError(
            Mistake(
                "name",
                given=f"{name!r}, as a {what} of yours",
                allowed=f"a new name, such as {name}_twin",
            )
        )
