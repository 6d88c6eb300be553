# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The commands that work on the results of runs and searches."""

from __future__ import annotations

import webbrowser
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import click

from ....module_utils.values import not_allowed
from ..location import RUNS, runs_with
from ..node_access import node_names, show_logs
from .examples import subcommand
from .options import (
    NO_PROJECT,
    as_playbook,
    enter_and_name,
    names_in,
    with_inventory,
)
from .playing import finish, play
lazy from ...campaign.merging import merge as merge_shards
lazy from ..merged_logs import show_merged


@subcommand("open", examples={"Open the latest report": "testbed open"})
@click.argument("name", metavar="[RUN]", required=False, shell_complete=names_in("runs"))
def open_report(name: str | None) -> None:
    """Open the report of a run, a grid or a search in a browser.

    RUN is a name in runs/. The default is the newest.
    """
    runs = runs_with(Path(name or "latest").name)
    reports = {path.parent.name: path.resolve() for path in runs.glob("*/report.html")}
    name = name or max(reports.keys() - {"latest"}, default="latest")
    if Path(name).name not in reports:
        raise click.ClickException(f"RUN: {not_allowed(name, sorted(reports)[-5:])}, the newest in {runs}/")
    click.echo(address := reports[Path(name).name].as_uri())
    if not webbrowser.open(address):
        click.echo("No browser was found. The report is one file, which you can copy elsewhere.")


@subcommand(
    "logs",
    examples={
        "Show the log of n1": "testbed logs n1",
        "Show the warnings and errors of the latest run": "testbed logs --merged --level warning",
    },
)
@click.argument("node", metavar="[NODE|RUN]", shell_complete=node_names, required=False)
@click.option(
    "--merged", is_flag=True, is_eager=True, help="Show the timeline of RUN. The default is the latest run."
)
@click.option("--node", "nodes", multiple=True, metavar="NAME", help="Show only the events of this node.")
@click.option(
    "--level", metavar="LEVEL", help="Hide the events below this level: debug, info, warning or error."
)
@click.option(
    "--grep", metavar="TEXT", default="", help="Show only the events that contain this text, ignoring case."
)
@with_inventory
def logs(inventory: Path | None, node: str | None, merged: bool, **filters: Any) -> None:
    """Show the end of a node's log, or the timeline of a run.

    Without a NODE, it shows the end of Ansible's log. With --merged, it shows the faults, roles, operations
    and logs of a stored run on one timeline.
    """
    if merged:
        finish(lambda: show_merged(runs_with(node or "latest"), node or "latest", **filters))
    if any(filters.values()):
        raise click.ClickException("--node, --level and --grep need --merged")
    if inventory:
        inventory = enter_and_name(inventory, only_if_elsewhere=True)
    elif node:
        raise click.ClickException(NO_PROJECT)
    show_logs(inventory, node, RUNS / "ansible.log")


@subcommand("report", examples={"Judge the latest run after the controller has died": "testbed report"})
@click.argument("run", default="latest", shell_complete=names_in("runs"))
@with_inventory
@as_playbook
def report(**given: Any) -> None:
    """Collect the missing records of a run, and judge it again.

    RUN is a name in runs/, or a path. The default is the latest run.
    """
    play("report", **given)


@subcommand(
    "merge",
    examples={"Merge the shards that you have copied into one folder": "testbed merge shards/"},
)
@click.argument("folders", metavar="FOLDER...", nargs=-1, required=True, type=click.Path())
def merge(folders: Sequence[str]) -> None:
    """Merge the shards of a search or a grid, without a lab.

    Each FOLDER holds the results of one shard, or the folders of several.
    """
    finish(lambda: merge_shards(folders, RUNS.resolve(), Path("findings"), print))
