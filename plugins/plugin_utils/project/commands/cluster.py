# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The commands that create, inspect and remove a cluster."""

from __future__ import annotations

import os
import shlex
import sys
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, NoReturn

import click

from ....module_utils.lab.command import LabError
from ....module_utils.lab.paths import LabPaths
from ...inputs.exit_status import ExitStatus
from ...twin import wear
from ..node_access import login, node_names, require_root_for_labs
from .examples import subcommand
from .options import (
    as_playbook,
    enter_and_name,
    with_build,
    with_inventory,
    with_yes,
)
from .playing import needs_ansible, play
lazy from ...cluster import hosts
lazy from ..machine import free_caches, remove_lab, show_machine
lazy from ..status import show_map, show_status


@subcommand(
    "up",
    examples={
        "Start the project's cluster": "testbed up",
        "Build the images of the cluster shop, and start it": "testbed up -i shop --build",
    },
)
@click.option("--force", is_flag=True, help="Take every step, even if nothing has changed.")
@click.option("--kept", is_flag=True, help="Start a twin from the state that `down --keep` has kept.")
@click.option(
    "-y", "--yes", is_flag=True,
    help="Agree to the terms of attached hosts, and to erasing data on existing hosts, without being asked.",
)  # fmt: skip
@with_build
@with_inventory
@as_playbook
def up(force: bool, kept: bool, yes: bool, **given: Any) -> None:
    """Create or update the nodes, and deploy the systems.

    It skips the steps for which nothing has changed.
    """
    if kept and force:
        raise click.ClickException("--kept: given with --force; allowed: one of them")
    if yes:
        given |= {"testbed_consent": True, "testbed_allow_erase": True}
    if kept:
        play("up_kept", **given)
    play(*(("provision", "deploy", "verify") if force else ("up",)), **given)


@subcommand(
    "status",
    examples={
        "Show the project's cluster": "testbed status",
        "Print the same for a script": "testbed status --json",
        "Show who calls whom, and which hosts are active": "testbed status --map",
        "List this machine's labs and caches": "testbed status --all",
    },
)
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object.")
@click.option(
    "--map", "as_map", is_flag=True, help="Show who calls whom instead. This sends the load for 3 s."
)
@click.option(
    "--all", "of_machine", is_flag=True, is_eager=True,
    help="List this machine's labs and caches instead, with their projects and sizes.",
)  # fmt: skip
@with_inventory
def status(inventory: Path, as_json: bool, as_map: bool, of_machine: bool) -> None:
    """Show the nodes, their health and the active faults.

    It changes nothing, and also works during a run.
    """
    if of_machine and as_map:
        raise click.ClickException("--all: given with --map; allowed: one of them")
    if of_machine:
        _on_this_machine(lambda state_dir: show_machine(state_dir, as_json))
    show = show_map if as_map else show_status
    show(enter_and_name(inventory, only_if_elsewhere=True), as_json)


@subcommand(
    "ssh",
    examples={
        "Log in to n1": "testbed ssh n1",
        "List its failed units": "testbed ssh n1 -- systemctl --failed",
    },
    context_settings={"ignore_unknown_options": True},
)
@click.argument("node", shell_complete=node_names)
@click.argument("command", nargs=-1)
@with_inventory
def ssh(inventory: Path, node: str, command: Sequence[str]) -> None:
    """Log in to a node, or run a command there.

    Put `--` before a command that has options.
    """
    inventory = enter_and_name(inventory, only_if_elsewhere=True)
    ssh_command, variables = login(inventory, node)
    if variables.get("testbed_is_twin"):
        wear.note_use(LabPaths(Path(variables["testbed_state_dir"]), variables["testbed_id"]))
    os.execvp("ssh", [*ssh_command, *(map(shlex.quote, command) if command[1:] else command)])


@subcommand("heal", examples={"Heal the project's cluster": "testbed heal"})
@with_inventory
@as_playbook
def heal(**given: Any) -> None:
    """End all runs and revert all faults now."""
    play("heal", **given)


@subcommand("reset", examples={"Start again with empty data": "testbed reset"})
@with_yes
@with_inventory
@as_playbook
def reset(**given: Any) -> None:
    """Erase the data of every system, and start it again.

    A twin without reset steps returns to its deployed state.
    """
    play("reset", **given)


@subcommand(
    "lock",
    examples={"Keep faults away during repairs": "testbed lock --reason 'replacing a disk'"},
)
@click.option("--reason", help="Show this text when a run or a fault is refused.")
@with_inventory
@as_playbook
def lock(**given: Any) -> None:
    """End all runs, and refuse new runs and faults."""
    play("lock", **given)


@subcommand("unlock", examples={"Unlock the project's cluster": "testbed unlock"})
@with_inventory
@as_playbook
def unlock(**given: Any) -> None:
    """Allow runs and faults again."""
    play("unlock", **given)


@subcommand(
    "down",
    examples={
        "Remove the project's cluster": "testbed down",
        "Remove the lab of a project that was deleted": "testbed down --lab site17",
        "Remove a twin, but keep what its playbooks have deployed": "testbed down --keep",
    },
)
@click.option(
    "--keep", "testbed_keep", is_flag=True, default=None,
    help="Keep a twin's deployed state for `up --kept`. Without this, a kept state is removed.",
)  # fmt: skip
@click.option(
    "--lab", metavar="NAME", is_eager=True,
    help="Remove this lab instead of the project's. `testbed status --all` lists the names.",
)  # fmt: skip
@with_yes
@with_inventory
@as_playbook
def down(lab: str | None, **given: Any) -> None:
    """Remove the nodes, or release existing or attached hosts."""
    if lab is None:
        play("destroy", **given)
    if given["testbed_keep"] or needs_ansible(given):
        raise click.ClickException("--lab: given with --keep, -e or -v; allowed: alone")
    _on_this_machine(lambda state_dir: remove_lab(state_dir, lab))


@subcommand("prune", examples={"Free the caches": "testbed prune"})
def prune() -> None:
    """Remove the cached images and packages that no lab uses."""
    _on_this_machine(free_caches)


def _on_this_machine(work: Callable[[Path], int | None]) -> NoReturn:
    """Do some work on the folder with this machine's labs, and exit with its status."""
    require_root_for_labs()
    try:
        sys.exit(work(Path(hosts.STATE_DIR)))
    except (LabError, OSError) as error:
        click.echo(error, err=True)
        sys.exit(ExitStatus.TESTBED_FAILED)
