# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The commands that create, inspect and remove a cluster."""

from __future__ import annotations

import os
import shlex
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import click

from ....module_utils.lab.paths import LabPaths
from ...twin import wear
from ..node_access import login, node_names
from .examples import Command
from .options import (
    as_playbook,
    enter_and_name,
    with_build,
    with_inventory,
    with_yes,
)
from .playing import play


@click.command(
    "up",
    cls=Command,
    examples={
        "Start the project's cluster": "testbed up",
        "Build the images of the cluster shop, and start it": "testbed up -i shop --build",
    },
)
@click.option("--force", is_flag=True, help="Take every step, even if nothing has changed.")
@click.option("--kept", is_flag=True, help="Start a twin from the state that `down --keep` has kept.")
@click.option(
    "-y", "--yes", "testbed_consent", is_flag=True, default=None,
    help="Agree to the faults and the load on attached hosts without being asked.",
)  # fmt: skip
@with_build
@with_inventory
@as_playbook
def up(force: bool, kept: bool, **given: Any) -> None:
    """Create or update the nodes, and deploy the systems.

    It skips the steps for which nothing has changed.
    """
    if kept and force:
        raise click.ClickException("--kept: given with --force; allowed: one of them")
    if kept:
        play("up_kept", **given)
    play(*(("provision", "deploy", "verify") if force else ("up",)), **given)


@click.command(
    "status",
    cls=Command,
    examples={
        "Show the project's cluster": "testbed status",
        "Print the same for a script": "testbed status --json",
        "Show who calls whom, and which hosts are active": "testbed status --map",
    },
)
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object.")
@click.option(
    "--map", "as_map", is_flag=True, help="Show who calls whom instead. This sends the load for 3 s."
)
@with_inventory
def status(inventory: Path, as_json: bool, as_map: bool) -> None:
    """Show the nodes, their health and the active faults.

    It changes nothing, and also works during a run.
    """
    from ..status import show_map, show_status  # slow import, only needed here

    show = show_map if as_map else show_status
    show(enter_and_name(inventory, only_if_elsewhere=True), as_json)


@click.command(
    "ssh",
    cls=Command,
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


@click.command("heal", cls=Command, examples={"Heal the project's cluster": "testbed heal"})
@with_inventory
@as_playbook
def heal(**given: Any) -> None:
    """End all runs and revert all faults now."""
    play("heal", **given)


@click.command("reset", cls=Command, examples={"Start again with empty data": "testbed reset"})
@with_yes
@with_inventory
@as_playbook
def reset(**given: Any) -> None:
    """Erase the data of every system, and start it again.

    A twin without reset steps returns to its deployed state.
    """
    play("reset", **given)


@click.command(
    "lock",
    cls=Command,
    examples={"Keep faults away during repairs": "testbed lock --reason 'replacing a disk'"},
)
@click.option("--reason", help="Show this text when a run or a fault is refused.")
@with_inventory
@as_playbook
def lock(**given: Any) -> None:
    """End all runs, and refuse new runs and faults."""
    play("lock", **given)


@click.command("unlock", cls=Command, examples={"Unlock the project's cluster": "testbed unlock"})
@with_inventory
@as_playbook
def unlock(**given: Any) -> None:
    """Allow runs and faults again."""
    play("unlock", **given)


@click.command(
    "down",
    cls=Command,
    examples={
        "Remove the project's cluster": "testbed down",
        "Also remove the cached images": "testbed down -e lab_container_purge_images=true",
        "Remove a twin, but keep what its playbooks have deployed": "testbed down --keep",
    },
)
@click.option(
    "--keep", "testbed_keep", is_flag=True, default=None,
    help="Keep a twin's deployed state for `up --kept`. Without this, a kept state is removed.",
)  # fmt: skip
@with_inventory
@as_playbook
def down(**given: Any) -> None:
    """Remove the nodes, or release existing or attached hosts."""
    play("destroy", **given)
