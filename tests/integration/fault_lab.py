# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run a fault on a real node, kill what holds it, and compare the node with its earlier state.

By hand: `python tests/integration/fault_lab.py INVENTORY NODE KIND FOR_S PROGRAM_JSON` prints the ledger and
what the fault left.
"""

from __future__ import annotations

import base64
import contextlib
import json
import math
import sys
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ansible_collections.foundation.testbed.plugins.module_utils.agent.unit import unit_command
from ansible_collections.foundation.testbed.plugins.module_utils.paths import AGENT, run_dir, unit_name
from ansible_collections.foundation.testbed.plugins.plugin_utils.packing.agent_archive import (
    INSTALL,
    agent_archive,
)
from support import ROOT, Lab, Timeline, measure_pace, sleep_until, wait_until

NODE_STATE = (ROOT / "tests" / "support" / "node_state.py").read_text(encoding="utf-8")


def put(lab: Lab, node: str, path: str, content: bytes) -> None:
    """Write a file on a node."""
    packed = base64.b64encode(content).decode()
    lab.on(node, f"mkdir -p $(dirname {path}); base64 -d > {path}", stdin=packed)


def install_agent(lab: Lab, node: str) -> None:
    """Install this checkout's agent on a node, as the role `node` does."""
    lab.on(node, f"base64 -d | ({INSTALL})", stdin=base64.b64encode(agent_archive({})).decode())


def state_of(lab: Lab, node: str) -> dict[str, list[str]]:
    """Return everything on a node that a fault could leave changed."""
    return json.loads(lab.on(node, "python3 -", stdin=NODE_STATE))


def differences(before: dict[str, list[str]], after: dict[str, list[str]]) -> list[str]:
    """List what has disappeared and what is new."""
    result = []
    for what, lines in before.items():
        result += [f"{what}: gone: {line}" for line in lines if line not in after[what]]
        result += [f"{what}: new: {line}" for line in after[what] if line not in lines]
    return result


@contextlib.contextmanager
def unchanged(lab: Lab, node: str) -> Iterator[None]:
    """Fail if the node does not soon return to its earlier state."""
    before = state_of(lab, node)
    yield
    try:
        wait_until(lambda: differences(before, state_of(lab, node)) == [], "the node as it was")
    finally:
        print("changed on the node:", differences(before, state_of(lab, node)))


def link_backends(lab: Lab, node: str) -> list[str]:
    """Return the link backends that a node's kernel supports, the preferred one first."""
    tried = "unshare --net tc qdisc add dev lo root netem delay 1ms && echo works"
    return (["netem"] if lab.on(node, tried, check=False) else []) + ["nfqueue"]


# Seconds that an agent may be behind its plan on a busy machine.
LATE_S = 20.0


@dataclass
class Staged:
    """Faults staged on a node's agent. Offsets are those written in the test, before stretching."""

    lab: Lab
    node: str
    run: str
    program: dict[str, Any]
    timeline: Timeline

    @property
    def end_s(self) -> float:
        """Planned end of the last fault, as wall-clock time."""
        return self.timeline.start_s + max(fault["end_s"] for fault in self.program["faults"])

    @property
    def left_s(self) -> float:
        """Seconds until the planned end."""
        return self.end_s - time.time()

    def at(self, offset_s: float) -> float:
        """Return the wall-clock time of an offset from the start."""
        return self.timeline.at(offset_s)

    @property
    def unit(self) -> str:
        """The systemd unit that runs the agent."""
        return unit_name(self.run)

    def kill(self) -> None:
        """Send SIGKILL to the agent and all its helpers, if they still run."""
        self.lab.on(self.node, f"systemctl kill --signal=SIGKILL {self.unit}", check=False)

    def traces(self) -> list[str]:
        """Return the traces of active faults that the node reports now."""
        return [entry["trace"] for entry in json.loads(self.lab.on(self.node, f"python3 {AGENT} active"))]

    def wait_for(self, offset_s: float) -> None:
        """Wait until an offset from the start, and until the agent has done what was due by then."""
        self.timeline.wait_for(offset_s)
        deadline = time.monotonic() + LATE_S
        while self._behind(offset_s * self.timeline.pace) and time.monotonic() < deadline:
            time.sleep(0.2)

    def _behind(self, now_s: float) -> bool:
        """Whether a fault should have started or ended by now, but has not, although the agent runs."""
        ledger = self.ledger()
        events = {(entry.get("fault"), entry["event"]) for entry in ledger}
        due = [
            (fault["id"], event)
            for fault in self.program["faults"]
            for event, at_s in (("load", fault["start_s"]), ("revert", fault["end_s"]))
            if at_s < now_s and "when" not in fault
        ]
        over = {
            entry.get("fault")
            for entry in ledger
            if entry["event"] in ("idle", "error") or entry.get("able") is False
        }
        late = [(name, event) for name, event in due if name not in over and (name, event) not in events]
        return bool(late) and "inactive" not in self.lab.on(
            self.node, f"systemctl is-active {self.unit}", check=False
        )

    def ledger(self, event: str | None = None) -> list[dict[str, Any]]:
        """Return the agent's ledger: the entries of one event, or all.

        The last line may be incomplete while the agent writes it, above all on a full disk.
        """
        text = self.lab.on(self.node, f"cat {run_dir(self.run)}/ledger.jsonl", check=False)
        entries = [json.loads(line) for line in text.splitlines(keepends=True) if line.endswith("\n")]
        return [entry for entry in entries if event is None or entry["event"] == event]

    def finish(self, timeout_s: float = 60.0) -> list[dict[str, Any]]:
        """Wait until the unit has ended, and return the whole ledger."""
        sleep_until(self.end_s)
        wait_until(
            lambda: "inactive" in self.lab.on(self.node, f"systemctl is-active {self.unit}", check=False),
            f"{self.unit} ended",
            timeout_s,
        )
        return self.ledger()


def paced(faults: list[dict[str, Any]], pace: int) -> list[dict[str, Any]]:
    """Return the faults with ids, and with all times multiplied by `pace`."""
    return [
        {
            "id": f"{fault['type']}-{number}",
            **fault,
            "start_s": fault["start_s"] * pace,
            "end_s": fault["end_s"] * pace,
            "for_s": (fault["end_s"] - fault["start_s"]) * pace,
        }
        for number, fault in enumerate(faults, 1)
    ]


def stage(
    lab: Lab, node: str, faults: list[dict[str, Any]], ahead_s: float = 3.0, pace: int | None = None
) -> Staged:
    """Arm a node with faults (`type`, `start_s`, `end_s`, `node`, and optionally `id`).

    If the node was not armed in time, because this machine is busy, try again with twice the time.
    """
    run, pace = f"test-{time.time_ns()}", pace or measure_pace()
    stretched = paced(faults, pace)
    enrolment = json.loads(lab.on(node, "cat /etc/foundation-testbed/enrolment.json"))
    program = {
        "run": run,
        "testbed_id": enrolment["testbed_id"],
        "node": node,
        "systems": [],
        "load": [],
        "start_wall_ns": math.ceil(time.time() + ahead_s * pace) * 10**9,
        "duration_s": max(fault["end_s"] for fault in stretched),
        "faults": stretched,
    }
    put(lab, node, f"{run_dir(run)}/program.json", json.dumps(program).encode())
    command = " ".join(f"'{part}'" for part in unit_command(program))
    armed = f"{run_dir(run)}/armed.json"
    answer = lab.on(node, f"{command} && until test -e {armed}; do sleep 0.05; done; cat {armed}")
    if not json.loads(answer)["armed"]:
        assert ahead_s < 60, answer
        return stage(lab, node, faults, 2 * ahead_s, pace)
    return Staged(lab, node, run, program, Timeline(program["start_wall_ns"] / 1e9, pace))


def main(inventory: str, node: str, kind: str, for_s: str, program: str) -> int:
    """Try one fault by hand."""
    lab = Lab(Path(inventory), ROOT / "runs")
    install_agent(lab, node)
    before = state_of(lab, node)
    fault = {"type": kind, "start_s": 1, "end_s": 1 + float(for_s), "node": json.loads(program)}
    for entry in stage(lab, node, [fault]).finish():
        print(json.dumps({key: value for key, value in entry.items() if key not in ("mono_ns", "wall_ns")}))
    left = differences(before, state_of(lab, node))
    print("\n".join(left) or "the node is as it was")
    return 1 if left else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
