# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Control a lab's power programs, on this machine or on a remote hypervisor over ssh."""

from __future__ import annotations

import base64
import json
import re
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ...module_utils.clock_reading import MAX_CLOCK_OFFSET_MS
from ...module_utils.lab.command import LabError
from ...module_utils.lab.paths import LabPaths
from ...module_utils.power import power_requests
from ...module_utils.power.provider_fault import BOOT_S
from ...module_utils.power.switch_host import HostShell
from ...module_utils.power.switches import SWITCHES
from ..cluster.hypervisor import GROUP
from ..cluster.power_switches import ssh_settings
from ..packing.agent_archive import power_archive
from .provider_faults import lab_of

# Seconds to connect to the hypervisor, and for an answer that does not have to wait for anything.
CONNECT_S, ANSWER_S = 10.0, 60.0
# Seconds that `power.heal` waits for machines to answer after it has switched them on.
HEAL_S = BOOT_S * max(switch.patience for switch in SWITCHES.values())
# Seconds that one connection waits for a program to end, and before a broken one is retried.
SLICE_S, RETRY_S = 30.0, 2.0
# Each question includes the program, so that the hypervisor never runs another version of it.
SCRIPT = """set -e
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
base64 -d > "$folder/power.pyz" << 'END'
{archive}
END
/usr/bin/python3 "$folder/power.pyz" ask << 'END'
{question}
END
"""

Record = dict[str, Any]


class PowerClient:
    """Queries the power programs of one lab; `shell` is a root shell on a remote hypervisor, if any."""

    def __init__(self, lab: LabPaths, shell: HostShell | None = None):
        self.lab, self.shell = lab, shell

    def ask(self, what: str, wait_s: float = 0.0, **details: Any) -> Record:
        """Ask one of `QUESTIONS`, whose answer may take `wait_s` longer than usual; raises LabError."""
        where = {"state_dir": str(self.lab.state_dir), "testbed_id": self.lab.testbed_id}
        question = {"ask": what, **where, **details}
        if self.shell is None:
            return power_requests.answer(question, power_archive)
        archive = base64.encodebytes(power_archive()).decode().strip()
        script = SCRIPT.format(archive=archive, question=json.dumps(question))
        asked_ns = time.time_ns()
        answer = read(self.shell.run(script, ANSWER_S + wait_s))
        answer["clock_offset_ms"] = offset_ms(asked_ns, answer["heard_ns"], time.time_ns())
        return answer

    def start(
        self, run: str, faults: list[Record], switches: Record, records: Path | None = None, **start: float
    ) -> Record:
        """Start a program at `start_wall_ns`, or in `ahead_s` seconds; returns its job.

        On this machine, it writes its ledgers straight to `records`.
        """
        job = {
            "run": run,
            "testbed_id": self.lab.testbed_id,
            "state_dir": str(self.lab.state_dir),
            "records": str(
                records if records and not self.shell else power_requests.records_of(self.lab, run)
            ),
            "faults": faults,
            **start,
        }
        return dict(self.ask("start", job=job, switches=switches)["job"])

    def heal(self, run: str, check: bool = False) -> Record:
        """Stop the program of a run, or of all runs (`*`), and revert its faults; returns what was done."""
        answer = self.ask("heal", HEAL_S, run=run, check=bool(check))
        done = {key: answer[key] for key in ("stopped", "restored")}
        return {"changed": any(done.values()), **done}

    def await_end(self, run: str, wait_s: float = 2 * HEAL_S) -> str | None:
        """Wait for a program to end, even if the connection breaks; returns the problem if it has not."""
        deadline_s = time.monotonic() + wait_s
        problem = f"the power program of the run {run} has not finished"
        while (left_s := min(deadline_s - time.monotonic(), SLICE_S)) > 0:
            try:
                answer = self.ask("ended", left_s, run=run, timeout_s=left_s)
                if answer["ended"] or not answer["lives"]:
                    return None if answer["ended"] else problem
            except LabError as error:
                problem = str(error)
                time.sleep(min(left_s, RETRY_S))
        return problem

    def fetch_ledgers(self, run: str, records: Path) -> None:
        """Copy the ledgers of a run's program next to those of the nodes; raises LabError."""
        for name, text in self.ask("ledgers", run=run)["ledgers"].items():
            if not re.fullmatch(r"power-[A-Za-z0-9._-]+", name):
                raise LabError(f"it names a ledger {name!r}")
            (records / name).mkdir(parents=True, exist_ok=True)
            (records / name / "ledger.jsonl").write_text(text, encoding="utf-8")

    def clock_problem(self, answer: Record) -> str | None:
        """Return an error if the hypervisor's clock is too far from this machine's, else None."""
        offset = answer.get("clock_offset_ms", 0.0)
        if self.shell is None or abs(offset) <= MAX_CLOCK_OFFSET_MS:
            return None
        return (
            f"the clock of the hypervisor {self.shell.address} is {offset:+.0f} ms from this machine's; "
            f"allowed: {MAX_CLOCK_OFFSET_MS:.0f} ms"
        )


def read(text: str) -> Record:
    """Parse an answer; raises LabError if it reports an error."""
    answer: Record = json.loads(text)
    if "error" in answer:
        raise LabError(str(answer["error"]))
    return answer


def offset_ms(asked_ns: int, heard_ns: int, answered_ns: int) -> float:
    """Return the least offset of a clock that read `heard_ns` between the other times; negative if behind."""
    if heard_ns < asked_ns:
        return (heard_ns - asked_ns) / 1e6
    return max(heard_ns - answered_ns, 0) / 1e6


def power_client(testbed_id: str, task_vars: Mapping[str, Any]) -> PowerClient:
    """Return the client for the machine that holds the nodes: the inventory's hypervisor, or this one."""
    lab = lab_of(testbed_id, task_vars)
    for hypervisor in task_vars["groups"].get(GROUP, ()):
        return PowerClient(lab, HostShell(ssh_settings(task_vars["hostvars"][hypervisor]), CONNECT_S))
    return PowerClient(lab)
