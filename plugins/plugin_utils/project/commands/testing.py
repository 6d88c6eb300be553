# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The commands that test a system."""

from __future__ import annotations

import json
import os
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import click

from ...inputs.environment import PLAYBOOK_VARIABLES
from ..location import RUNS
from .examples import subcommand
from .options import (
    as_playbook,
    names_in,
    with_inventory,
    with_labs,
    with_yes,
)
from .playing import as_text, finish, needs_ansible, play, with_absolute_paths
lazy from ...ansible_adapter.check_history import check_history


@subcommand(
    "grid",
    examples={
        "Try every cell of the project's system": "testbed grid",
        "Crash and pause the units of the tier lb": "testbed grid --only lb,crashed,paused",
        "Deploy a change, and try the failed cells again": "testbed grid --only failed",
        "Fail only on new problems": "testbed grid --since baseline.json --fail-if-worse",
    },
)
@click.argument("scenario", metavar="[SYSTEM]", required=False, shell_complete=names_in("roles"))
@click.option(
    "--only",
    multiple=True,
    metavar="NAMES",
    help="Try only these rows, columns or cells, or with `failed`, the cells that failed the last time.",
)
@click.option(
    "--since",
    metavar="GRID",
    help="Compare with this grid: its folder, or a copy of its campaign.json. The default is each cell's "
    "latest answer.",
)
@click.option("--fail-if-worse", is_flag=True, help="Exit with 0 if no failed cell has become worse.")
@click.option("--resume", is_flag=True, help="Continue the newest grid of this system.")
@click.option("--seed", type=click.IntRange(0), metavar="N", help="Replace the seed of the load.")
@click.option("--shard", metavar="K/N", help="Try part K of a grid that N machines share.")
@with_labs
@click.option("--check", is_flag=True, help="Show the cells and how long they take, but try none.")
@with_yes
@with_inventory
@as_playbook
def grid(only: Sequence[str], since: str | None, **given: Any) -> None:
    """Measure what each single failure costs.

    It tries each fault on each part of a twin, of attached hosts or of a Compose application, and repeats the
    cells that fail. SYSTEM is needed only if the cluster has several. The grid erases their data, except on
    attached hosts.
    """
    if since and Path(since).exists():  # the playbook may run in another folder
        since = str(Path(since).absolute())
    play("grid", only=list(map(as_text, only)), since=None if since is None else as_text(since), **given)


@subcommand(
    "diff",
    examples={
        "Compare the working tree with the main branch": "testbed diff",
        "Judge the last commit": "testbed diff HEAD~1",
        "See what newer packages would do": "testbed diff --upgrade",
    },
)
@click.argument("revision", metavar="[REV]", required=False, envvar="TESTBED_REVISION")
@click.option("--upgrade", is_flag=True, help="First upgrade the packages of the base's hosts, under load.")
@click.option(
    "--cache",
    type=click.Path(dir_okay=False, resolve_path=True),
    envvar="TESTBED_CACHE",
    help="Also keep the base in this file, encrypted with $TESTBED_CACHE_KEY.",
)
@with_inventory
@as_playbook
def diff(revision: str | None, cache: str | None, **given: Any) -> None:
    """Find out whether a change is safe to deploy.

    It deploys the working tree on a twin of its merge base with REV, and on fresh hosts, and compares the
    site before and after. REV is the main branch by default. Your own twin stays as it is.
    """
    texts = {name: as_text(text) for name, text in (("revision", revision), ("cache", cache)) if text}
    given.update(texts)
    play("diff", **given)


@subcommand(
    "run",
    examples={
        "Run scenarios/kv_killed.yml": "testbed run kv_killed",
        "Run it with five seeds": "testbed run kv_killed --repeat 5",
        "Run your playbook under load": "testbed run upgrade.yml -e release=2",
    },
)
@click.argument("scenario", shell_complete=names_in("scenarios"))
@click.option("--seed", type=click.IntRange(0), metavar="N", help="Replace the scenario's seed.")
@click.option(
    "--repeat",
    type=click.IntRange(1),
    metavar="N",
    help="Run the scenario N times, each time with the next seed.",
)
@click.option("--check", is_flag=True, help="Show the plan, but do not run it.")
@with_yes
@with_inventory
@as_playbook
def run(**given: Any) -> None:
    """Run a scenario and judge it.

    SCENARIO is a name in scenarios/, a file, several of these with commas, or `all`.
    It can also be a playbook, or the name of an action that runs one. The playbook then runs under load,
    and gets the variables of -e.
    """
    _paths, variables = with_absolute_paths({}, given["extra"])
    os.environ[PLAYBOOK_VARIABLES] = json.dumps(variables)
    play("run", **given)


@subcommand(
    "search",
    examples={
        "Search for 15 minutes": "testbed search kv --budget 15m",
        "Continue an interrupted search": "testbed search kv --resume",
    },
)
@click.argument("scenario", shell_complete=names_in("scenarios"))
@click.option(
    "--budget",
    metavar="TIME",
    help="Spend this much time, including the work on findings. The default is 10m.",
)
@click.option("--min-episodes", metavar="N", help="Require N judged episodes for a pass. The default is 20.")
@click.option("--seed", type=click.IntRange(0), metavar="N", help="Replace the scenario's seed.")
@click.option("--resume", is_flag=True, help="Continue the newest search of this scenario.")
@click.option("--fail-fast", is_flag=True, help="Stop at the first confirmed finding.")
@click.option("--shard", metavar="K/N", help="Run part K of a search that N machines share.")
@with_labs
@click.option("--check", is_flag=True, help="Show which faults the search would try, but do not start it.")
@with_yes
@with_inventory
@as_playbook
def search(**given: Any) -> None:
    """Find the smallest fault plans that break a system.

    SCENARIO is a scenario, or the name of a system. A search erases the data of the cluster's systems,
    except on attached hosts.
    """
    play("search", **given)


@subcommand(
    "regress",
    examples={
        "Check whether the findings are fixed": "testbed regress",
        "Compare two versions": "testbed regress --before version=1.4 --after version=1.5",
    },
)
@click.argument("findings", metavar="[FINDING]...", nargs=-1, shell_complete=names_in("findings"))
@click.option(
    "--miss",
    metavar="CHANCE",
    help="Accept this chance of missing a bug that is still there. The default is 1%.",
)
@click.option(
    "--before",
    multiple=True,
    metavar="OPTION=VALUE",
    help="Set an option of the system for the baseline runs. The default is the finding's own options.",
)
@click.option(
    "--after",
    multiple=True,
    metavar="OPTION=VALUE",
    help="Set an option of the system, and compare with the baseline in alternating runs.",
)
@click.option(
    "--runs",
    "testbed_compared_runs",
    metavar="N",
    help="Compare N runs before with N runs after. The default is 10 to 40.",
)
@with_labs
@click.option("--check", is_flag=True, help="Show the planned runs, but do not start them.")
@with_yes
@with_inventory
@as_playbook
def regress(before: Sequence[str], after: Sequence[str], **given: Any) -> None:
    """Run the findings of a search or a grid again.

    Without a FINDING, it runs all that are in findings/. Every run erases the data of the cluster's systems,
    except on attached hosts.
    """
    play(
        "regress", testbed_before=list(map(as_text, before)), testbed_after=list(map(as_text, after)), **given
    )


@subcommand(
    "check",
    examples={
        "Check the history of a register": "testbed check history.edn --model register",
        "Check Jepsen's latest test": "testbed check store/latest --initial 0",
    },
)
@click.argument("history", metavar="FILE", type=click.Path())
@click.option("--model", help="Check the history against this model, such as register.")
@click.option("--promise", help="Check this promise, such as serializable. The default is the strictest.")
@click.option(
    "--initial", metavar="VALUE", help="Assume that each register, key or counter starts with this value."
)
@click.option(
    "--total",
    type=int,
    help="Expect this sum of balances in the bank model. The default is the sum in the first read.",
)
@click.option("--accounts", metavar="A,B", help="Expect these accounts in the bank model.")
@click.option(
    "--negative-balances", is_flag=True, default=None, help="Allow overdrawn accounts in the bank model."
)
@click.option("--rename", metavar="OLD=NEW,...", help="Map the history's operations to those of a model.")
@click.option(
    "--order-by",
    metavar="line|time",
    help="Order the events by their lines or by their times, if the two disagree.",
)
@click.option("--export", type=click.Path(), help="Also write the history to this file, as Jepsen's EDN.")
@as_playbook
def check(**given: Any) -> None:
    """Check a recorded history, without a lab.

    FILE may also be a folder, such as a test in Jepsen's store.
    """
    if needs_ansible(given):
        play("check", **given)
    options = {name: value for name, value in given.items() if name not in ("extra", "verbose")}
    options["model"] = given["model"] or ""
    finish(lambda: check_history(**options, runs_dir=str(RUNS.resolve())))
