# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The systemd unit of a run's agent, which reverts all faults however the agent ends."""

from __future__ import annotations

import subprocess
import time
from typing import Any

from ..linux.files import sync, write_json
from ..management import controller_address, ssh_connection
from ..paths import AGENT, CONTROLLER_FILE, agent_python, run_dir, unit_name
from ..slowness import scaled
from .problems import TaskFailed
from .staging import PROGRAM, STAGED

# A unit that still runs this long after its plan is stopped, and reverts its faults. The time in which a
# staged unit waits for its start instant is taken from this.
SLACK_S = 120
# Seconds to revert everything, including large files; the agent itself ends much sooner.
TAKE_BACK_S = 300
# Seconds for the operator's `recovery_step`.
STEP_TIMEOUT_S = 120.0
NICE = -10
# In the folder of a run with a forked agent: the file that it locks, and its mark that no fault is left.
ALIVE, CLEAN = "alive", "clean"


def plan_end_s(program: dict[str, Any]) -> float:
    """Return the seconds from the start instant until the run ends on a host."""
    final_read_s = max([part["final_read_timeout_s"] for part in program["load"]], default=0.0)
    ends = [fault["end_s"] for fault in program["faults"]]
    probes = [part["recovery"] for part in program["load"] if "recovery" in part]
    ends += [each["from_s"] + each["wait_s"] for each in probes]
    if outage := program.get("after_outage"):
        ends.append(outage["from_s"] + outage["wait_s"] + STEP_TIMEOUT_S)
    overtime_s = max([each["overtime_s"] for each in probes], default=0.0)
    earlier_s = final_read_s * any("earlier" in part for part in program["load"])
    return float(max([program["duration_s"] + final_read_s, *ends]) + overtime_s + earlier_s)


def unit_command(program: dict[str, Any], resumed: bool = False, forked: bool = False) -> list[str]:
    """Return the command that starts a run's agent in its own unit, or the unit that a forked one joins."""
    run = program["run"]
    agent = f"{agent_python()} {AGENT}"
    ahead_s = program["start_wall_ns"] / 1e9 - time.time() if "start_wall_ns" in program else 0.0
    properties = {
        "ExecStopPost": f"{agent} revert {run}",
        "KillMode": "control-group",
        "Nice": str(NICE),
        "OOMPolicy": "continue",
        "RuntimeMaxSec": str(int(ahead_s + plan_end_s(program) + scaled(SLACK_S))),
        "TasksMax": "infinity",
        "TimeoutStopSec": str(TAKE_BACK_S),
        "WorkingDirectory": str(run_dir(run)),
    }
    main = [*agent.split(), "resume" if resumed else "run", str(run_dir(run))]
    if forked:
        properties["Type"] = "exec"  # or the main process may not be in all of its control groups yet
        main = ["/usr/bin/env", "--ignore-signal=TERM", "flock", ALIVE, "true"]
        properties["ExecStopPost"] = f"/bin/sh -c 'test -e {CLEAN} || exec {properties['ExecStopPost']}'"
    return [
        "systemd-run",
        "--quiet",
        f"--unit={unit_name(run)}",
        "--collect",
        *(["--no-block"] if resumed else []),
        *(f"--property={name}={value}" for name, value in properties.items()),
        *main,
    ]


def start_unit(program: dict[str, Any], forked: bool = False) -> None:
    """Stage a host's part of a run and start its unit; raises TaskFailed."""
    folder, durable = run_dir(program["run"]), program.get("durable", True)
    folder.mkdir(parents=True, exist_ok=forked)
    write_json(folder / CONTROLLER_FILE, controller_address(ssh_connection()), durable=durable)
    write_json(folder / (PROGRAM if "start_wall_ns" in program else STAGED), program, durable=durable)
    if program.get("synced_at_reset"):  # what the servers have left unsynced since then must stay so
        sync(folder.parent)
    elif durable:  # a power cut during the run must not lose data that was written before it
        subprocess.run(["sync", "-f", str(folder)], check=False)
    done = subprocess.run(unit_command(program, forked=forked), capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise TaskFailed(f"the agent cannot be started: {done.stderr.strip()}")
