# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ways to test faults: kill what holds them, cut the node's power, fill its disk, or mix them.

Each ends by comparing the node with its earlier state. The tests use a sample, `make bench-faults` uses all.
"""

from __future__ import annotations

import contextlib
import dataclasses
import json
import random
import subprocess
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import calling
import fault_examples as examples
import power_lab
from ansible_collections.foundation.testbed.plugins.module_utils.cluster_view import ClusterView
from ansible_collections.foundation.testbed.plugins.module_utils.fault import fault_class
from ansible_collections.foundation.testbed.plugins.module_utils.power import power
from ansible_collections.foundation.testbed.plugins.module_utils.power.provider_fault import cut_entries
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter.fault_action import (
    own_program,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.faults import fault_results
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan_faults import PlannedFault
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.systems import read_system
from ansible_collections.foundation.testbed.tests.support.small_run import plan
from fault_lab import Staged, differences, install_agent, put, stage, state_of
from power_lab import StagedProvider, await_boot, paths_of
from support import ROOT, Lab, Timeline, kill_tree, measure_pace, wait_until
from ways import GONE_WITHIN_S, WAYS, Either, full_disk

NODES = ("n1", "n2", "n3")

SERVER_UNIT = """[Service]
User=nobody
ExecStart=/usr/bin/python3 -m http.server 8098
Restart=always
[Install]
WantedBy=multi-user.target
"""
CALLING_UNIT = """[Service]
ExecStart=/usr/bin/python3 {} {}
[Install]
WantedBy=multi-user.target
"""
Example = dict[str, Any]


def prepare(lab: Lab, node: str) -> None:
    """Install this checkout's agent, a file to damage, a unit to put under pressure, and one with calls."""
    install_agent(lab, node)
    put(lab, node, examples.VICTIM, bytes(range(256)) * 64)
    put(lab, node, f"/etc/systemd/system/{examples.SERVER}", SERVER_UNIT.encode())
    put(lab, node, calling.PROGRAM, Path(calling.__file__).read_bytes())
    peers = " ".join(name for name in NODES if name != node)
    put(
        lab, node, f"/etc/systemd/system/{calling.UNIT}", CALLING_UNIT.format(calling.PROGRAM, peers).encode()
    )
    lab.on(
        node, f"systemctl daemon-reload && systemctl --quiet enable --now {examples.SERVER} {calling.UNIT}"
    )


def tidy(lab: Lab, node: str) -> None:
    """Remove what `prepare` installed, except for the agent."""
    lab.on(node, f"systemctl --quiet disable --now {examples.SERVER} {calling.UNIT}")
    lab.on(node, f"rm -f /etc/systemd/system/{calling.UNIT} {calling.PROGRAM} {calling.LOG}")
    lab.on(node, f"rm -f /etc/systemd/system/{examples.SERVER} {examples.VICTIM} && systemctl daemon-reload")


def cluster_of(lab: Lab) -> ClusterView:
    """Return the lab as the compiler of plans sees it."""
    command = ["ansible-inventory", "-i", str(lab.inventory), "--list"]
    listed = json.loads(subprocess.run(command, cwd=ROOT, check=True, capture_output=True, text=True).stdout)
    hostvars = listed["_meta"]["hostvars"]
    nodes = listed["nodes"]["hosts"]
    first = hostvars[nodes[0]]
    return ClusterView(
        testbed_id=first["testbed_id"],
        nodes={name: hostvars[name]["testbed_address"] for name in nodes},
        observers={},
        systems={name: hostvars[name]["testbed_applications"] for name in nodes},
        workloads={},
        units={"etcd": ["etcd.service"]},
        data_paths={"etcd": ["/var/lib/etcd"]},
        actions={"etcd": read_system("etcd").model_dump()["actions"]},
        provider=dict.fromkeys(nodes, "container"),
        management=[first["testbed_gateway"]],
        max_down=1,
    )


def with_peers(cluster: ClusterView, node: str, peers: tuple[str, ...]) -> ClusterView:
    """Return the cluster reduced to the node and its healthy peers, the only ones a fault may affect."""
    nodes = {name: address for name, address in cluster.nodes.items() if name == node or name in peers}
    return dataclasses.replace(cluster, nodes=nodes)


def fault(given: Example, node: str, cluster: ClusterView, start_s: float, for_s: float) -> Example:
    """Return a fault as staged on a node."""
    args = {**examples.arguments(given, node, cluster), "for": "10s"}
    _, program = own_program(given["kind"], args, node, examples.chosen(given, node, cluster), cluster)
    assert program is not None
    assert program.get("blocked", True), f"{node} would be cut from nobody"
    return {
        "type": given["kind"], "start_s": start_s, "end_s": start_s + for_s, "for_s": for_s, "node": program,
        **({"where": given["where"]} if "where" in given else {}),
    }  # fmt: skip


def begin(
    lab: Lab, node: str, faults: list[Example], ahead_s: float = 3.0, pace: int | None = None
) -> Either:
    """Stage faults that either all run on the node or all run with its provider."""
    if fault_class(faults[0]["type"]).on_node:
        return stage(lab, node, faults, ahead_s, pace)
    return begin_provider(lab, node, faults, Timeline(time.time() + ahead_s, pace or measure_pace()))


def begin_provider(lab: Lab, node: str, faults: list[Example], timeline: Timeline) -> StagedProvider:
    """Stage faults that the provider applies to a node."""
    folder = Path(tempfile.mkdtemp(prefix="testbed-power-"))
    result = [{**each, **each["node"], "node": node} for each in faults]
    job = power_lab.begin_faults(paths_of(lab, node), folder, result, timeline)
    return StagedProvider(lab, node, job, folder, timeline)


def before_of(lab: Lab, node: str) -> dict[str, list[str]]:
    """Return a node's state after flushing it to disk, since a power cut may lose the rest."""
    lab.on(node, "sync --file-system /")
    return state_of(lab, node)


def left_of(lab: Lab, node: str, before: dict[str, list[str]]) -> list[str]:
    """Return what differs from before, after allowing time to recover."""
    left: list[str] = []

    def same() -> bool:
        left[:] = differences(before, state_of(lab, node))
        return not left

    with contextlib.suppress(AssertionError):
        wait_until(same, "the node as it was")
    return left


def traces_after(staged: Either, at_s: float) -> list[str]:
    """Return the traces that `fault_info` would report at an offset from the start."""
    staged.wait_for(at_s)
    return staged.traces()


# Reasons given by refused faults: the disk is full, or another fault already holds the target.
FULL, TAKEN = (
    ("No space left", "are already used", "bytes are free", "0 are free"),
    ("is already damaged by",),
)


def try_way(
    lab: Lab, node: str, way: str, faults: list[Example], cluster: ClusterView, for_s: float = 5.0
) -> list[str]:
    """Run faults under one failure mode; return what they left behind and what went wrong."""
    before = before_of(lab, node)
    staged = begin(lab, node, [fault(example, node, cluster, 1.0, for_s) for example in faults])
    WAYS[way](staged)
    return [
        *_wrong(staged, way),
        *traces_after(staged, 1.0 + for_s + GONE_WITHIN_S),
        *left_of(lab, node, before),
    ]


def try_refused(lab: Lab, node: str, given: Example, cluster: ClusterView) -> list[str]:
    """Stage a fault that no container supports: it must be refused and must not start."""
    before = before_of(lab, node)
    staged = begin(lab, node, [fault(given, node, cluster, 1.0, 3.0)])
    ledger = staged.finish()
    refused = [entry for entry in ledger if entry["event"] == "check" and not entry["able"]]
    begun = [entry["event"] for entry in ledger if entry["event"] in ("apply", "load", "evidence")]
    return [*([] if refused else ["it was not refused"]), *begun, *left_of(lab, node, before)]


def try_full_disk(lab: Lab, node: str, given: Example, cluster: ClusterView, for_s: float = 5.0) -> list[str]:
    """Run a fault on a full disk; its records must still be complete.

    A fault that needs disk space for its journal, its probe or its effect is refused instead, and must leave
    nothing either.
    """
    before = before_of(lab, node)
    staged = begin(lab, node, [fault(given, node, cluster, 2.0, for_s)])
    with full_disk(lab, node):
        # The ledger cannot show the end while the disk is full, so do not wait for that.
        staged.timeline.wait_for(2.0 + for_s + GONE_WITHIN_S)
        traces = staged.traces()
    staged.finish()
    wrong = _wrong(staged, "full disk")
    if examples.needs_room(given) and refused(staged, FULL):
        wrong = []
    return [*wrong, *traces, *left_of(lab, node, before)]


def refused(staged: Either, words: tuple[str, ...]) -> bool:
    """Whether no fault was applied, for a reason that contains one of these phrases."""
    answer = [str(entry) for entry in staged.ledger() if entry["event"] in ("check", "error")]
    return not staged.ledger("apply") and any(word in line for line in answer for word in words)


def try_two_runs(lab: Lab, node: str, given: Example, cluster: ClusterView) -> list[str]:
    """Hold the same fault in two runs at once; the run that ends first must not affect the other's fault.

    A file damaged twice could not be restored, so the second run is refused and leaves the first one's fault
    alone.
    """
    before, pace = before_of(lab, node), measure_pace()
    short = begin(lab, node, [fault(given, node, cluster, 1.0, 3.0)], pace=pace)
    start_s = 2.5 if "lose_unsynced" in given else 1.0  # a node that is still off has nothing to lose
    long = begin(lab, node, [fault(given, node, cluster, start_s, 10.0)], pace=pace)
    left = traces_after(long, 5.0)
    # a crash or a reboot is over at once
    lasts = given.get("action") not in ("crash", "reboot")
    problems = [] if len(left) == lasts else ["the second run's fault did not outlive the first's"]
    short.finish()
    long.finish()
    for one, other in ((short, long), (long, short)):
        if refused(one, TAKEN):
            return [*_wrong(other, "plain"), *left_of(lab, node, before)]
    late = [entry for entry in long.ledger("evidence") if entry["t_s"] > 5.0 * long.timeline.pace]
    if not late or not all(entry["present"] for entry in late):
        problems.append("the second run's fault was not in place after the first's end")
    return [*problems, *_wrong(short, "two runs"), *_wrong(long, "two runs"), *left_of(lab, node, before)]


def try_killed_controller(lab: Lab, node: str, given: Example, cluster: ClusterView) -> list[str]:
    """Send SIGKILL to the ad hoc command that waits for the fault; the fault must still end on time."""
    before = before_of(lab, node)
    words = json.dumps({**examples.arguments(given, node, cluster), "for": "10s", "id": f"bench-{node}"})
    hosts = ":".join(examples.chosen(given, node, cluster))
    module = f"foundation.testbed.{given['kind']}"
    process = subprocess.Popen(
        ["ansible", hosts, "-i", str(lab.inventory), "-m", module, "-a", words],
        cwd=ROOT, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, start_new_session=True,
    )  # fmt: skip
    active = active_on if examples.on_node(given) else active_beside
    result: dict[str, float] = {}

    def there() -> bool:
        result.update(active(lab, node))
        return bool(result) or process.poll() is not None

    wait_until(there, "the fault is there")
    kill_tree(process)
    end_s = max(result.values(), default=0.0)
    problems = []
    if time.time() > end_s:
        problems = [f"nothing was active when the controller was killed: {process.communicate()[0][-300:]!r}"]
    elif not active(lab, node) and time.time() < end_s:
        problems = ["it ended with its controller"]
    if result:
        time.sleep(max(0.0, end_s + GONE_WITHIN_S - time.time()))
    if examples.on_node(given):
        left = list(active_on(lab, node))
    else:
        left = power.to_heal(paths_of(lab, node), f"adhoc-bench-{node}-*")["restored"]
        for run in result:
            assert power.await_end(paths_of(lab, node), run, power_lab.END_S), "the power program ended"
        await_boot(lab, node)
    return [*problems, *left, *left_of(lab, node, before)]


def active_on(lab: Lab, node: str) -> dict[str, float]:
    """Return the faults that the node itself reports as active, with their end times."""
    answer = lab.on(node, "python3 /usr/local/lib/foundation-testbed/agent active")
    return {entry["trace"]: entry["until_wall_ns"] / 1e9 for entry in json.loads(answer)}


def active_beside(lab: Lab, node: str) -> dict[str, float]:
    """Return the ad hoc runs whose power program currently affects the node, with their end times."""
    result = {}
    for path, entry in cut_entries(paths_of(lab, node), f"adhoc-bench-{node}-*"):
        job = json.loads((path.parent / "job.json").read_text(encoding="utf-8"))
        if entry["applied"]:
            result[job["run"]] = job["start_wall_ns"] / 1e9 + job["faults"][0]["end_s"]
    return result


Attempt = Callable[[Lab, str, ClusterView], list[str]]


def tries(given: Example) -> dict[str, Attempt]:
    """Return every attempt that makes sense for a fault, by name; each returns what was left or wrong."""
    if given["kind"] == "clock":
        return {"plain": lambda lab, node, cluster: try_refused(lab, node, given, cluster)}
    ways: dict[str, Attempt] = {
        way: lambda lab, node, cluster, way=way: try_way(lab, node, way, [given], cluster) for way in WAYS
    }
    tried: dict[str, Attempt] = {
        **ways,
        "controller killed": lambda lab, node, cluster: try_killed_controller(lab, node, given, cluster),
        "two runs": lambda lab, node, cluster: try_two_runs(lab, node, given, cluster),
        "full disk": lambda lab, node, cluster: try_full_disk(lab, node, given, cluster),
    }
    return {way: attempt for way, attempt in tried.items() if examples.why_senseless(given, way) is None}


def mix(seed: int, node: str, cluster: ClusterView) -> list[Example]:
    """Return two to four random faults with random windows; the same seed gives the same faults."""
    draw = random.Random(seed)
    chosen = draw.sample(examples.mixed(cluster), draw.randint(2, 4))
    return [
        {
            **fault(examples.EXAMPLES[name], node, cluster, draw.uniform(0.5, 3.0), draw.uniform(1.0, 4.0)),
            "id": f"mixed-{place}",
        }
        for place, name in enumerate(chosen)
    ]


def try_mix(lab: Lab, node: str, seed: int, cluster: ClusterView) -> list[str]:
    """Run a random mix and return what it left behind; every third time, kill what holds the faults.

    Evidence is not checked: killing a process that another fault has paused, for example, leaves none.
    """
    before = before_of(lab, node)
    faults = mix(seed, node, cluster)
    own = [each for each in faults if fault_class(each["type"]).on_node]
    beside = [each for each in faults if each not in own]
    held: list[Either] = [stage(lab, node, own)] if own else []
    if beside:  # flush staged files to disk, as before a run
        lab.on(node, "sync --file-system /")
        timeline = held[0].timeline if held else Timeline(time.time() + 2, measure_pace())
        held.append(begin_provider(lab, node, beside, timeline))
    if seed % 3 == 0:
        held[-1].wait_for(2.5)
        for staged in held:
            staged.kill()
    end_s = max(each["end_s"] for each in faults)
    traces = traces_after(held[-1], end_s + GONE_WITHIN_S)
    for staged in reversed(held):  # the node must have booted before its own agent is asked
        staged.finish()
    return [*traces, *(held[0].traces() if own else []), *left_of(lab, node, before)]


def _wrong(staged: Either, way: str) -> list[str]:
    """Return errors in the ledger and, unless the fault was cut short, faults that do not count as proved."""
    ledger = staged.ledger()
    problems = [entry["message"] for entry in ledger if entry["event"] == "error"]
    problems += [
        f"cannot: {entry['reasons']}" for entry in ledger if entry["event"] == "check" and not entry["able"]
    ]
    agents = isinstance(staged, Staged)
    if way == "reboot" or (way == "holder killed" and agents):
        return problems
    for entry in staged.program["faults"]:
        own = [line for line in ledger if line["fault"] == entry["id"]]
        gone = [line for line in own if line["event"] == "gone"]
        # No probe passes while another run holds the fault, and a killed holder leaves a gap in the evidence.
        if way in ("two runs", "holder killed"):
            if not gone or gone[-1]["traces"]:
                problems.append(f"{entry['id']}: not gone: {gone}")
            continue
        programs = {staged.node: entry["node"]} if agents else {}
        planned = {key: value for key, value in entry.items() if key in PlannedFault.model_fields}
        planned |= {"targets": [staged.node], "nodes": programs}
        reason = judged(planned, own, staged.program["start_wall_ns"])
        problems += [reason] if reason else []
    return problems


def judged(fault: Example, ledger: list[Example], start_wall_ns: int) -> str:
    """Return why a run with only this fault would not count as proved, or an empty text."""
    (result,) = fault_results(plan(faults=[fault]), ledger, start_wall_ns)
    return result.reason
