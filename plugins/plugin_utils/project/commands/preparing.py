# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The commands that prepare a project, before it has a cluster."""

from __future__ import annotations

import os
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import click

from ..location import find_project
from .examples import subcommand
from .options import (
    as_playbook,
    enter_and_name,
    names_in,
    with_build,
    with_extra,
    with_inventory,
)
from .playing import as_text, finish, needs_ansible, play, with_absolute_paths
lazy from ...twin.survey.request import TwinRequest
lazy from ..doctor.visit import examine_project, examine_without_project, show
lazy from ..new.new_attached import new_attached
lazy from ..new.new_twin import new_twin
lazy from ..trial import try_client as send_operations

TWIN_OPTIONS = ("inventories", "playbooks", "project", "ansible_playbook", "hosts_per_group")


@subcommand(
    "doctor",
    examples={
        "Check this machine and the project": "testbed doctor",
        "Check the hosts of the cluster staging": "testbed doctor -i staging",
    },
)
@with_inventory
@with_extra
def doctor(inventory: Path | None, extra: Sequence[str]) -> None:
    """List what this machine and the project's hosts are missing.

    It shows the command that fixes each problem, and changes nothing. Outside a project, it checks whether
    this machine can run a lab of containers.
    """
    if inventory is None:
        show(examine_without_project())
    _paths, variables = with_absolute_paths({}, extra)
    show(examine_project(enter_and_name(inventory), variables))


@subcommand(
    "new",
    examples={
        "Test a twin of your site": "testbed new site -i inventories/staging --playbook site.yml",
        "Test hosts that already run": "testbed new site -i inventories/staging --attach",
        "Test a Compose application": "testbed new shop --compose compose.yaml --load http://web/",
        "Start from a working example": "testbed new kv",
    },
    option_groups={
        "A twin of your Ansible repository": [
            "--inventory", "--playbook", "--hosts-per-group", "--project", "--ansible-playbook", "--load",
        ],
        "Hosts that already run": [
            "--attach", "--inventory", "--load-from", "--project", "--ansible-playbook", "--load",
        ],
        "A Compose file": ["--compose", "--profile", "--copy-from", "--build", "--load"],
        "A role to edit": ["--from"],
    },
)  # fmt: skip
@click.argument("system")
@click.argument("arguments", metavar="[-- ARGUMENTS FOR ANSIBLE-PLAYBOOK]", nargs=-1)
@click.option(
    "-i", "--inventory", "inventories", multiple=True, type=click.Path(readable=False),
    help="Take the hosts from this inventory. The default for a twin is the one in ansible.cfg.",
)  # fmt: skip
@click.option(
    "--playbook", "playbooks", multiple=True, type=click.Path(readable=False),
    help="Deploy the twin with this playbook. The default is site.yml.",
)  # fmt: skip
@click.option("--attach", is_flag=True, help="Use the inventory's own running hosts, instead of a twin.")
@click.option("--load-from", metavar="HOST", help="Send the load from this attached host. It gets no fault.")
@click.option(
    "--project", type=click.Path(), help="Run your Ansible in this folder. The default is the current one."
)
@click.option("--ansible-playbook", type=click.Path(), help="Use this program as your ansible-playbook.")
@click.option(
    "--hosts-per-group", type=click.IntRange(1), metavar="N", help="Give the twin only N hosts of each group."
)
@click.option(
    "--from",
    "template",
    metavar="SYSTEM",
    shell_complete=names_in("gallery"),
    help="Start with a replicated system of the gallery, such as patroni.",
)
@click.option("--compose", multiple=True, type=click.Path(), help="Run the services of this Compose file.")
@click.option(
    "--profile",
    "profiles",
    multiple=True,
    metavar="NAME",
    help="Also start the services of this Compose profile.",
)
@click.option("--copy-from", multiple=True, type=click.Path(), help="Also allow bind mounts from this path.")
@click.option(
    "--load", metavar="URL|COMMAND", help="Use this URL or command as the load, instead of a client."
)
@with_build
@as_playbook
def new(load: str | None, attach: bool, load_from: str | None, **given: Any) -> None:
    """Write the files for testing a system.

    SYSTEM is the name that you give it. With --inventory or --playbook, you get a twin of the site that your
    playbooks deploy. With --attach, you test hosts that already run. With --compose, you get the services of
    a Compose file. Without options, you get a small working role to edit.
    """
    twin = {key: given.pop(key) for key in TWIN_OPTIONS}
    arguments = given.pop("arguments")
    if load_from is not None and not attach:
        raise click.ClickException("--load-from: given without --attach; allowed: only with it")
    if not attach and all(value in (None, ()) for value in twin.values()):
        if arguments:
            raise click.UsageError(f"Got unexpected extra argument ({arguments[0]}); a twin needs --playbook")
        play("new_system", load=load and as_text(load), **given)
    system = given.pop("system")
    variables = [word for variable in given.pop("extra") for word in ("-e", variable)]
    if any(given.values()):
        raise click.ClickException(
            "--from, --compose, --profile, --copy-from, --build, -v: allowed: only without a twin's options"
        )
    if arguments and not arguments[0].startswith("-"):
        raise click.ClickException(
            f"given {arguments[0]!r} without an option; allowed: --playbook or --inventory before each path"
        )
    request = TwinRequest(arguments=[*variables, *arguments], load=load, **twin)
    finish(lambda: new_attached(system, request, load_from) if attach else new_twin(system, request))


@subcommand(
    "try",
    examples={"Try the client of kv against a local server": "testbed try kv 127.0.0.1:8080"},
)
@click.argument("system", shell_complete=names_in("roles"))
@click.argument("server", metavar="[HOST:PORT|URL]", required=False)
@as_playbook
def try_client(**given: Any) -> None:
    """Try a system's client against one server, without a lab.

    The client sends real operations, including writes. The default server is 127.0.0.1.
    """
    if not Path("roles", given["system"]).is_dir():
        os.chdir(find_project())
    if needs_ansible(given):
        play("try_client", **given)
    finish(lambda: send_operations(given["system"], given["server"] or "127.0.0.1", 1.0, print))
