# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The `testbed` command. A subcommand that needs the nodes replaces itself with a playbook."""

from __future__ import annotations

import json
import os
import shlex
import sys
import webbrowser
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, NoReturn

import click
from click.core import ParameterSource

from ...module_utils.values import not_allowed
from ..inputs.environment import PLAYBOOK_VARIABLES
from ..inputs.exit_status import ExitStatus
from ..inputs.printable import Terminal
from ..version import VERSION
from .location import CLUSTERS, RUNS, anchored, enter_project, find_project, runs_with, working_folder
from .node_access import environment, login, node_names, require_root, show_logs

ROOT = Path(__file__).parents[3]
DEMO = ROOT / "inventories/local"
TWIN_OPTIONS = ("inventories", "playbooks", "project", "ansible_playbook", "hosts_per_group")
EPILOG = """Exit status: 0 pass, 10 fail, 11 unknown, 12 bad input, 13 cluster not healthy,
4 host unreachable, 2 other error.

\b
Completion: eval "$(_TESTBED_COMPLETE=bash_source testbed)", or zsh_source, fish_source"""


def find_inventory(context: click.Context, _option: click.Parameter, given: str | None) -> Path:
    """Return the given inventory, or `inventories/local`, or the project's only one, or the demo's."""
    own = {path.parent.name: path.parent for path in find_project().glob(CLUSTERS)}
    if given and Path(given).exists() and not Path("inventories", given, "cluster.yml").exists():
        return Path(given)  # what is here goes before a project further up
    if given in own:
        return own[given]
    if given and (ROOT / "gallery" / given / "cluster.yml").is_file():
        return ROOT / "gallery" / given / "cluster.yml"
    if given or (len(own) > 1 and "local" not in own and not context.params.get("merged")):
        raise click.ClickException(f"-i: {not_allowed(given or '', own)}; or the path of an inventory")
    return own.get("local") or next(iter(own.values()), DEMO)


def enter_and_name(inventory: Path, only_if_elsewhere: bool = False) -> Path:
    """Change to the project's folder, name a cluster that was not given, and return its path from there.

    With `only_if_elsewhere`, standard output stays free for that of a node.
    """
    is_elsewhere = working_folder(inventory) != Path()
    is_default = click.get_current_context().get_parameter_source("inventory") == ParameterSource.DEFAULT
    inventory = enter_project(inventory)
    if is_elsewhere:
        click.echo(f"cluster   {inventory}, of the project in {Path.cwd()}", err=only_if_elsewhere)
    elif is_default and inventory == DEMO:
        click.echo(
            f"cluster   the demo's, as no folder from here upwards has {CLUSTERS}", err=only_if_elsewhere
        )
    elif is_default and not only_if_elsewhere:
        click.echo(f"cluster   {inventory}")
    return inventory


def with_absolute_paths(variables: dict[str, Any], extra: Sequence[str]) -> tuple[dict[str, Any], list[str]]:
    """Return a command's arguments so that they name the same files from any folder."""
    paths: dict[str, Any] = {}
    if scenarios := variables.get("scenario"):
        paths["scenario"] = ",".join(anchored(name, "scenarios") for name in scenarios.split(","))
    if findings := variables.get("findings"):
        paths["findings"] = [anchored(name, "findings") for name in findings]
    if (run := variables.get("run")) and runs_with(run) == RUNS and (RUNS / run).exists():
        paths["testbed_runs_dir"] = str(RUNS.absolute())
    files = [
        f"@{Path(given[1:]).expanduser().absolute()}" if given.startswith("@") else given for given in extra
    ]
    return variables | paths, files


def play(
    *playbooks: str,
    verbose: int,
    extra: Sequence[str],
    inventory: Path | None = None,
    check: bool = False,
    **variables: Any,
) -> NoReturn:
    """Replace this process with playbooks of the collection."""
    if inventory:
        if working_folder(inventory) != Path():
            variables, extra = with_absolute_paths(variables, extra)
        inventory = enter_and_name(inventory)
    if inventory and not check:
        require_root(inventory)
    given = json.dumps({name: value for name, value in variables.items() if value is not None})
    command = [
        "ansible-playbook",
        "-i",
        str(inventory or "localhost,"),
        *(f"--extra-vars={each}" for each in (given, *extra)),
    ]
    command += [
        *["--check"] * check,
        *["-v"] * (verbose - 1),
        *(f"foundation.testbed.{name}" for name in playbooks),
    ]
    quiet = {} if verbose else {"ANSIBLE_STDOUT_CALLBACK": "foundation.testbed.quiet"}
    os.execvpe(command[0], command, environment(inventory) | quiet)


def as_text(given: str) -> dict[str, str]:
    """Return a variable's value that Ansible does not take for a template."""
    return {"__ansible_unsafe": given}


def needs_ansible(given: dict[str, Any]) -> bool:
    """Whether options were given that only a playbook has."""
    return bool(given["extra"] or given["verbose"])


def finish(task: Callable[[], dict[str, Any]]) -> NoReturn:
    """Do the work of a playbook's only task in this process, and exit as the playbook would."""
    from ..inputs.validation import InputError  # slow import

    Terminal.install()
    try:
        result = task()
    except InputError as error:
        result = {"msg": str(error), "testbed_exit": ExitStatus.BAD_INPUT}
    if status := result.get("testbed_exit", 0):
        print(result["msg"], file=sys.stderr)
    sys.exit(int(status))


def names_in(folder: str) -> Callable[[click.Context, click.Parameter, str], list[str]]:
    """Return a function that completes the names in a folder of the project, or else of the collection."""

    def complete(_context: click.Context, _parameter: click.Parameter, start: str) -> list[str]:
        home = next(filter(Path.is_dir, (Path(folder), find_project() / folder)), ROOT / folder)
        return sorted(path.stem for path in home.glob("*") if path.name.startswith(start))

    return complete


with_inventory = click.option(
    "-i", "--inventory", metavar="NAME", shell_complete=names_in("inventories"),
    envvar="TESTBED_INVENTORY", callback=find_inventory,
    help="Its path, or its name in inventories/ or the gallery. Default: local, or the only one.",
)  # fmt: skip


with_build = click.option(
    "--build", "testbed_build", is_flag=True, default=None,
    help="First build the Compose file's images, with Docker, Podman or Buildah.",
)  # fmt: skip


def as_playbook(function: Callable[..., None]) -> Callable[..., None]:
    """Add the options of all commands that run a playbook."""
    verbose = click.option("-v", "--verbose", count=True, help="Show every task; -vv also its result.")
    return verbose(
        click.option("-e", "--extra", multiple=True, metavar="KEY=VALUE", help="Set a variable.")(function)
    )


@click.group(epilog=EPILOG, context_settings={"help_option_names": ["-h", "--help"]})
@click.version_option(VERSION, message="%(version)s")
def testbed() -> None:
    """Break a distributed system under load, and check whether it kept its promises."""


@testbed.command()
@click.argument("system")
@click.argument("arguments", metavar="[-- ARGUMENTS FOR ANSIBLE-PLAYBOOK]", nargs=-1)
@click.option(
    "-i", "--inventory", "inventories", multiple=True, type=click.Path(readable=False),
    help="Make a twin of this inventory's hosts. Default: that of ansible.cfg.",
)  # fmt: skip
@click.option(
    "--playbook", "playbooks", multiple=True, type=click.Path(readable=False),
    help="Deploy the twin with this playbook. Default: site.yml.",
)  # fmt: skip
@click.option("--attach", is_flag=True, help="Use the inventory's own running hosts, instead of a twin.")
@click.option("--load-from", metavar="HOST", help="The attached host that sends the load, and gets no fault.")
@click.option("--project", type=click.Path(), help="The folder in which you run Ansible. Default: this one.")
@click.option("--ansible-playbook", type=click.Path(), help="The program that runs your playbooks.")
@click.option("--hosts-per-group", type=click.IntRange(1), metavar="N", help="Take N hosts of each group.")
@click.option(
    "--from",
    "template",
    metavar="SYSTEM",
    shell_complete=names_in("gallery"),
    help="Start with a replicated system of the gallery, such as patroni.",
)
@click.option("--compose", multiple=True, type=click.Path(), help="Run the services of this Compose file.")
@click.option("--profile", "profiles", multiple=True, metavar="NAME", help="Also those of this profile.")
@click.option("--copy-from", multiple=True, type=click.Path(), help="Allow bind mounts from here too.")
@click.option("--load", metavar="URL|COMMAND", help="Use this as the load, instead of a client.")
@with_build
@as_playbook
def new(load: str | None, attach: bool, load_from: str | None, **given: Any) -> None:
    """Write a small working system into this folder, or a twin of the site that your playbooks deploy."""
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
    from ..twin.survey.request import TwinRequest  # slow imports, only needed here
    from .new_attached import new_attached
    from .new_twin import new_twin

    request = TwinRequest(arguments=[*variables, *arguments], load=load, **twin)
    finish(lambda: new_attached(system, request, load_from) if attach else new_twin(system, request))


@testbed.command("try")
@click.argument("system", shell_complete=names_in("roles"))
@click.argument("server", metavar="[HOST:PORT|URL]", required=False)
@as_playbook
def try_client(**given: Any) -> None:
    """Try a system's client against one server, without a lab."""
    if not Path("roles", given["system"]).is_dir():
        os.chdir(find_project())
    if needs_ansible(given):
        play("try_client", **given)
    from .trial import try_client as send_operations  # slow import, only needed here

    finish(lambda: send_operations(given["system"], given["server"] or "127.0.0.1", 1.0, print))


@testbed.command()
@click.option("--force", is_flag=True, help="Take every step, even if nothing has changed.")
@click.option(
    "-y", "--yes", "testbed_consent", is_flag=True, default=None,
    help="Agree to the faults and the load on attached hosts without being asked.",
)  # fmt: skip
@with_build
@with_inventory
@as_playbook
def up(force: bool, **given: Any) -> None:
    """Create or update the nodes, and deploy the systems."""
    play(*(("provision", "deploy", "verify") if force else ("up",)), **given)


@testbed.command()
@click.argument("scenario", shell_complete=names_in("scenarios"))
@click.option("--seed", type=click.IntRange(0), help="Replace the scenario's seed.")
@click.option("--repeat", type=click.IntRange(1), help="Run this often, each time with the next seed.")
@click.option("--check", is_flag=True, help="Only show the plan.")
@with_inventory
@as_playbook
def run(**given: Any) -> None:
    """Run a scenario and judge it. SCENARIO is a name, a file, several with commas, or all.

    It can also be a playbook, or the name of an action that is one. That runs under load, and gets -e.
    """
    _paths, variables = with_absolute_paths({}, given["extra"])
    os.environ[PLAYBOOK_VARIABLES] = json.dumps(variables)
    play("run", **given)


with_labs = click.option(
    "--labs", metavar="N", help="Labs side by side. Default: as many as there is room for."
)
with_yes = click.option(
    "-y", "--yes", "testbed_allow_erase", is_flag=True, default=None,
    help="Erase data on existing hosts without asking.",
)  # fmt: skip


@testbed.command()
@click.argument("scenario", shell_complete=names_in("scenarios"))
@click.option("--budget", metavar="TIME", help="Time to search, shrink and certify. Default: 10m.")
@click.option("--min-episodes", metavar="N", help="Judged episodes that a pass needs. Default: 20.")
@click.option("--seed", type=click.IntRange(0), help="Replace the scenario's seed.")
@click.option("--resume", is_flag=True, help="Continue the newest search of this scenario.")
@click.option("--fail-fast", is_flag=True, help="Stop at the first confirmed finding.")
@click.option("--shard", metavar="K/N", help="Run one part of a search that several hosts share.")
@with_labs
@click.option("--check", is_flag=True, help="Only show what would be drawn.")
@with_yes
@with_inventory
@as_playbook
def search(**given: Any) -> None:
    """Find the smallest fault plans that break a system. SCENARIO may also be a system's name.

    It erases the data of the cluster's systems.
    """
    play("search", **given)


@testbed.command()
@click.argument("findings", metavar="[FINDING]...", nargs=-1, shell_complete=names_in("findings"))
@click.option("--miss", metavar="CHANCE", help="Accepted chance of missing a bug. Default: 1%.")
@click.option("--before", multiple=True, metavar="OPTION=VALUE", help="Default: the finding's own options.")
@click.option(
    "--after", multiple=True, metavar="OPTION=VALUE", help="Compare with this, in alternating runs."
)
@click.option(
    "--runs", "testbed_compared_runs", metavar="N", help="Runs before and after. Default: 10 to 40."
)
@with_labs
@click.option("--check", is_flag=True, help="Only show the runs.")
@with_yes
@with_inventory
@as_playbook
def regress(before: Sequence[str], after: Sequence[str], **given: Any) -> None:
    """Run the findings of a search again; by default all in findings/.

    Every run erases the data of the cluster's systems.
    """
    play(
        "regress", testbed_before=list(map(as_text, before)), testbed_after=list(map(as_text, after)), **given
    )


@testbed.command()
@click.argument("folders", metavar="FOLDER...", nargs=-1, required=True, type=click.Path())
def merge(folders: Sequence[str]) -> None:
    """Merge the shards of a search, without a lab."""
    from ..campaign.merging import merge as merge_shards  # slow import, only needed here

    finish(lambda: merge_shards(folders, RUNS.resolve(), Path("findings"), print))


@testbed.command()
@click.argument("history", metavar="FILE", type=click.Path())
@click.option("--model", help="The workload that the history belongs to, such as register.")
@click.option("--promise", help="What the system promises, such as serializable; by default the strictest.")
@click.option("--initial", metavar="VALUE", help="What each register, key or counter holds at first.")
@click.option("--total", type=int, help="The sum of a bank's balances; by default that of the first read.")
@click.option("--accounts", metavar="A,B", help="The accounts of a bank.")
@click.option("--negative-balances", is_flag=True, default=None, help="Allow them in a bank.")
@click.option("--rename", metavar="OLD=NEW,...", help="Map the history's operations to those of a model.")
@click.option("--order-by", metavar="line|time", help="Which one holds if lines and times disagree.")
@click.option("--export", type=click.Path(), help="Also write the history as Jepsen's EDN.")
@as_playbook
def check(**given: Any) -> None:
    """Check a recorded history, without a lab. FILE may also be a folder, such as Jepsen's store."""
    if needs_ansible(given):
        play("check", **given)
    from ..run.check_history import check_history  # slow import, only needed here

    options = {name: value for name, value in given.items() if name not in ("extra", "verbose")}
    finish(lambda: check_history(**options | {"model": given["model"] or ""}, runs_dir=str(RUNS.resolve())))


@testbed.command()
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object.")
@with_inventory
def status(inventory: Path, as_json: bool) -> None:
    """Show the nodes, their health, the active faults, and when the cluster was started."""
    from .status import show_status  # slow import, only needed here

    show_status(enter_and_name(inventory, only_if_elsewhere=True), as_json)


@testbed.command(context_settings={"ignore_unknown_options": True})
@click.argument("node", shell_complete=node_names)
@click.argument("command", nargs=-1)
@with_inventory
def ssh(inventory: Path, node: str, command: Sequence[str]) -> None:
    """Log in to a node, or run a command there. Put -- before a command with options."""
    inventory = enter_and_name(inventory, only_if_elsewhere=True)
    os.execvp("ssh", [*login(inventory, node)[0], *(map(shlex.quote, command) if command[1:] else command)])


@testbed.command()
@click.argument("node", metavar="[NODE|RUN]", shell_complete=node_names, required=False)
@click.option(
    "--merged", is_flag=True, is_eager=True, help="Show the timeline of a run. Default: the latest."
)
@click.option("--node", "nodes", multiple=True, metavar="NAME", help="Only the events of this node.")
@click.option("--level", metavar="LEVEL", help="Only from this level on: debug, info, warning or error.")
@click.option("--grep", metavar="TEXT", default="", help="Only the events with this text, in any case.")
@with_inventory
def logs(inventory: Path, node: str | None, merged: bool, **filters: Any) -> None:
    """Show the end of a node's system log, or else of Ansible's log.

    With --merged, show the faults, roles, operations and logs of a stored run on one timeline.
    """
    if merged:
        from .merged_logs import show_merged  # slow import, only needed here

        finish(lambda: show_merged(runs_with(node or "latest"), node or "latest", **filters))
    if any(filters.values()):
        raise click.ClickException("--node, --level and --grep need --merged")
    show_logs(enter_and_name(inventory, only_if_elsewhere=True), node, RUNS / "ansible.log")


@testbed.command("open")
@click.argument("name", metavar="[RUN]", default="latest", shell_complete=names_in("runs"))
def open_report(name: str) -> None:
    """Open the report of the latest run, or of another one."""
    runs = runs_with(Path(name).name)
    reports = {path.parent.name: path.resolve() for path in runs.glob("*/report.html")}
    if Path(name).name not in reports:
        raise click.ClickException(f"RUN: {not_allowed(name, sorted(reports)[-5:])}, the newest in {runs}/")
    click.echo(address := reports[Path(name).name].as_uri())
    if not webbrowser.open(address):
        click.echo("No browser was found. The report is one file, which you can copy elsewhere.")


@testbed.command()
@with_inventory
@as_playbook
def heal(**given: Any) -> None:
    """End all runs and revert all faults now."""
    play("heal", **given)


@testbed.command()
@click.argument("run", default="latest", shell_complete=names_in("runs"))
@with_inventory
@as_playbook
def report(**given: Any) -> None:
    """Collect what is missing of the latest run, or of another one, and judge it again."""
    play("report", **given)


@testbed.command()
@with_yes
@with_inventory
@as_playbook
def reset(**given: Any) -> None:
    """Erase the data of every system, and start it again.

    A twin without reset steps returns to its deployed state.
    """
    play("reset", **given)


@testbed.command()
@click.option("--reason", help="Shown to whoever is refused.")
@with_inventory
@as_playbook
def lock(**given: Any) -> None:
    """End all runs, and refuse new runs and faults."""
    play("lock", **given)


@testbed.command()
@with_inventory
@as_playbook
def unlock(**given: Any) -> None:
    """Allow runs and faults again."""
    play("unlock", **given)


@testbed.command()
@with_inventory
@as_playbook
def down(**given: Any) -> None:
    """Remove the nodes, or release existing or attached hosts."""
    play("destroy", **given)


def main() -> None:
    """Run the command line."""
    try:
        testbed(prog_name="testbed", standalone_mode=False)
    except click.ClickException as error:
        error.show()
        sys.exit(ExitStatus.BAD_INPUT)
    except click.Abort:
        sys.exit(130)


if __name__ == "__main__":
    main()
