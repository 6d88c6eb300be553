# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Bring a run's records home. A host may be hostile, so the controller alone chooses the paths."""

from __future__ import annotations

import shlex
import shutil
import tempfile
from pathlib import Path
from typing import Any

from ...module_utils.values import parse_run_name
from ..records import run_folder
from ..records.node_archive import BadArchive, unpack
from ..records.uncollected import note_uncollected
from .answers import Answer, problem_of
from .hosts import Host, Hosts
from .run import Run
from .user import User

PACK_S = 1800.0


def uncollected(run: Run) -> list[str]:
    """Return the hosts that still have records of a run."""
    state, folder = run.state, run.folder
    merged = (folder / "ledger.jsonl").exists() and not (folder / "nodes").exists()
    missing = [] if merged or state.start_wall_ns is None else run_folder.missing_hosts(folder)
    return [host for host in missing if host not in state.declined]


def collect_all(run: Run, hosts: Hosts, user: User) -> None:
    """Collect the records of every host; the verdict says what is missing."""
    user.enter("after")
    hosts.each(lambda _run, host: collect(run, host, user), run, uncollected(run))


def collect(run: Run, host: Host, user: User) -> Answer:
    """Make a host pack its records, then fetch and unpack them into a folder named after the host."""
    answer = pack(run, host)
    if not problem_of(answer):
        answer |= _fetch(run, host, user)
    note_uncollected(run.folder, host.name, problem_of(answer))
    return answer


def pack(run: Run, host: Host) -> Answer:
    """Make a host pack its records; raises ValueError if the run's name is not safe in a command."""
    wanted = {
        "run": parse_run_name(run.name),
        "units": host.settings.units,
        "log_paths": host.settings.log_paths,
        "since_wall_ns": run.state.since_wall_ns.get(host.name, run.start_wall_ns),
    }
    return host.ask("collect", wanted | _comeback(run, host), PACK_S)


def _comeback(run: Run, host: Host) -> dict[str, Any]:
    """Return, as an argument, how a member of the system waits for its server to be healthy again."""
    plan, state = run.plan, run.state
    # Later, as with report.yml, a server's health says nothing about the run.
    if host.name not in plan.members or state.ends_early or state.wall_s is not None:
        return {}
    system = plan.scenario.system
    step = shlex.split(host.settings.recovery_steps.get(system, ""))
    comeback = {"system": system, "units": plan.logs.units, "wait_s": plan.recovery_wait_s, "step": step}
    return {"comeback": comeback}


def _fetch(run: Run, host: Host, user: User) -> Answer:
    folder = run.folder / "nodes" / host.name
    try:
        with tempfile.NamedTemporaryFile(suffix=".tar.gz") as fetched:
            host.fetch(run.name, Path(fetched.name))
            unpack_whole(Path(fetched.name), folder)
    except (BadArchive, OSError) as error:
        reason = f"{folder}: its records were not unpacked ({error}); they are still on the node"
        message = f"{reason}: fix this, then run `testbed report {run.name}`"
        user.output.warning(message)
        return {"failed": True, "msg": message}
    host.forget(run.name)
    return {"folder": str(folder)}


def unpack_whole(archive: Path, folder: Path) -> None:
    """Replace a host's folder with its unpacked records, marked as complete.

    Raises BadArchive or OSError; a bad archive leaves the old folder as it is.
    """
    folder.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix=".", dir=folder.parent.parent) as part:
        unpack(archive, Path(part))
        (Path(part) / run_folder.COLLECTED).touch()
        shutil.rmtree(folder, ignore_errors=True)
        Path(part).rename(folder)
