# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Measure the checkers on public histories with known verdicts and on synthetic ones.

Run it with the collection on the path: ``PYTHONPATH=.collections python tests/bench/checker.py``.
TESTBED_PORCUPINE may name the test binary of Porcupine, in the folder of its sources, to compare with.
"""

from __future__ import annotations

import gzip
import json
import os
import random
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Sequence
from dataclasses import replace
from itertools import count
from pathlib import Path
from typing import Any

from ansible_collections.foundation.testbed.plugins.module_utils.workload import Workload, all_workloads
from ansible_collections.foundation.testbed.plugins.module_utils.workloads.list_append import ListAppend
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.bounded import run_bounded
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.linearizable import (
    Linearizability,
    check_linearizable,
    check_linearizable_bounded,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.planting import Planter, answered
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.workloads.list_append import (
    check_isolation,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.detection import detections
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.load import enough_keys
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import (
    FIELDS,
    Operation,
    read_history,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import JudgedCheck
from ansible_collections.foundation.testbed.tests.support.public_histories import histories_folder, load_all
from ansible_collections.foundation.testbed.tests.support.register_histories import REGISTER
from ansible_collections.foundation.testbed.tests.support.synthetic_histories import (
    Partition,
    Shape,
    make_stale,
    partitioned_history,
    synthetic_history,
    synthetic_key,
)
from ansible_collections.foundation.testbed.tests.support.tiny_histories import history

SHAPES = {
    "unique values, 5 clients": Shape(clients=5),
    "unique values, 8 clients": Shape(clients=8),
    "unique values, 10 clients": Shape(clients=10),
    "unique values, 20 clients": Shape(clients=20),
    "unique values, 10 clients, 30 % indeterminate": Shape(clients=10, indeterminate=0.3),
    "5 values, 5 clients": Shape(clients=5, values=5),
    "5 values, 8 clients": Shape(clients=8, values=5),
    "5 values, 10 clients": Shape(clients=10, values=5),
}


def public_figures() -> dict[str, float]:
    """Return how many public histories were judged correctly, and how long that took."""
    folder = histories_folder()
    if not (folder / "verdicts.json").exists():
        return {}
    histories = list(load_all(folder))
    began = time.process_time()
    results = [check_linearizable(one.operations, one.model) for one in histories]
    seconds = time.process_time() - began
    right = sum(
        result.verdict == ("pass" if one.linearizable else "fail")
        for one, result in zip(histories, results, strict=True)
    )
    return {"histories": len(histories), "right": right, "seconds": seconds}


def against_porcupine(binary: Path, times: int = 5) -> None:
    """Print the processor time of both checkers for the public etcd histories, without reading them.

    Porcupine runs twice, with more repeats of the check; the difference leaves out its start and its parser.
    """
    histories = [one for one in load_all(histories_folder()) if one.name.startswith("etcd")]
    numbers = "|".join(Path(one.name).stem.removeprefix("etcd_") for one in histories)
    command = [binary, "-test.run=^$", f"-test.bench=EtcdJepsen({numbers})$", "-test.cpu=1"]

    def porcupine_s(repeats: int) -> float:
        arguments = [*command, f"-test.benchtime={repeats}x"]
        return _cost(lambda: subprocess.run(arguments, cwd=binary.parent, check=True, capture_output=True))[1]

    theirs_s = (porcupine_s(2 + times) - porcupine_s(2)) / times
    checker = Linearizability("", REGISTER)
    ours_s = _cost(lambda: [checker.without_proof(one.operations) for one in histories * times])[1] / times
    print(
        f"verdicts of {len(histories)} public etcd histories: {ours_s:.3f} s of processor time, "
        f"Porcupine {theirs_s:.3f} s, ratio {ours_s / theirs_s:.2f} (target <= 0.3)"
    )


def transactions() -> None:
    """Print the processor time needed to check 100,000 transactions."""
    operations = served_history(ListAppend, 100_000)
    result, seconds = _cost(lambda: check_isolation(operations))
    print(f"100,000 of list_append: {result.verdict} in {seconds:.1f} s of processor time (target <= 60)")


def planting(name: str, workload: type[Workload]) -> None:
    """Print the processor time needed to plant and check the violations of a run of 10,000 operations."""
    operations = served_history(workload, 10_000)
    rounds, seconds = _cost(lambda: list(detections([Planter(workload, operations)])))
    planted, caught = sum(one.planted for one in rounds[-1]), sum(one.caught for one in rounds[-1])
    print(
        f"10,000 operations of {name}: {caught} of {planted} planted violations caught "
        f"in {seconds:.2f} s of processor time (target <= 5)"
    )


def served_history(workload: type[Workload], operations: int) -> list[Operation]:
    """Return the answers of a correct system at 200 operations/s; ten keys at a time get 200 each."""
    rng, client, states, done = random.Random(1), workload(0, 1), {}, []
    client.start(10)

    def send(f: str, key: str, value: Any) -> None:
        states[key], answer = workload.serve(states.get(key, workload.initial), f, value)
        at_s = len(done) / 200
        (one,) = history((f, value, at_s - rng.expovariate(200), at_s + rng.expovariate(200)))
        done.append(replace(answered(one, answer), op=len(done), key=key))
        client.keys[key] = None
        client.observe(f, key, done[-1].value, done[-1].outcome)

    for number, f in enumerate(rng.choices(list(workload.mix), list(workload.mix.values()), k=operations)):
        send(*client.choose(number, f, f"r{number // 2000}-{rng.randrange(10)}", "any"))
    for f, key in client.final_reads():
        send(f, key, client.prepare_final(len(done), f, key, "any")[1])
    return done


def _cost(work: Callable[[], Any]) -> tuple[Any, float]:
    """Return the result of some work, and its processor time."""
    began = _processor_s()
    return work(), _processor_s() - began


def synthetic_figures(shape: Shape, keys: int = 100) -> dict[str, float | str]:
    """Return the speed on a correct history, and on the same history with one stale read."""
    operations = synthetic_history(keys, shape)
    good, good_seconds = _timed(operations)
    bad, bad_seconds = _timed(_spoilt(operations))
    return {
        "operations": len(operations), "verdict": good.verdict, "seconds": good_seconds,
        "operations_per_s": len(operations) / good_seconds,
        "stale_verdict": bad.verdict, "stale_seconds": bad_seconds,
    }  # fmt: skip


def million_figures() -> dict[str, float | str]:
    """Return the processor time and memory needed to read and check the history of a long run."""
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / "history.jsonl.gz"
        run_bounded(lambda: [_write(path)], max_seconds=600, max_memory_bytes=1 << 30)
        peak = _Peak()
        began = _processor_s()
        operations = read_history(path)
        read = _processor_s()
        result = check_linearizable_bounded(operations, REGISTER)
        return {
            "operations": len(operations), "verdict": result.verdict, "read_cpu_s": read - began,
            "check_cpu_s": _processor_s() - read, "peak_mib": peak.stop(),
        }  # fmt: skip


def partition_figures(rate_per_s: float) -> dict[str, float | str]:
    """Return the processor time needed to check a 30-second run with a partition."""
    operations = partitioned_history(Partition(rate_per_s, enough_keys(rate_per_s)))
    began = _processor_s()
    result = check_linearizable_bounded(operations, REGISTER)
    return {
        "operations": len(operations), "verdict": result.verdict, "check_cpu_s": _processor_s() - began,
    }  # fmt: skip


def _write(path: Path) -> None:
    """Write a history of 100 keys with 10,000 operations each by ten clients; 1 % get no answer."""
    shape, rng, number = Shape(10_000, clients=10, indeterminate=0.01), random.Random(1), count()
    header = {"format": 1, "generator": "observer1-0", "start_wall_ns": 0, "fields": list(FIELDS)}
    with gzip.open(path, "wt", compresslevel=1) as stream:
        stream.write(json.dumps(header))
        for key in range(100):
            for one in synthetic_key(f"r0-{key}", shape, rng):
                op = next(number)
                for kind, at in (("invoke", one.invoke_ns), (one.outcome, one.complete_ns)):
                    if at is not None:
                        line = [
                            kind, one.generator, op, one.process, one.client, one.f, one.key, one.value,
                            one.intended_ns, at, one.node, one.error, one.phase,
                        ]  # fmt: skip
                        stream.write(f"\n{json.dumps(line)}")


class _Peak(threading.Thread):
    """Measures the peak memory of this process and its children; shared pages count once."""

    def __init__(self) -> None:
        super().__init__(daemon=True)
        self.ended, self.mib = threading.Event(), 0.0
        self.start()

    def run(self) -> None:
        """Sample the memory once a second."""
        children = Path(f"/proc/self/task/{os.getpid()}/children")
        while not self.ended.wait(1.0):
            pids = ["self", *children.read_text().split()]
            self.mib = max(self.mib, sum(map(_share_mib, pids)))

    def stop(self) -> float:
        """Stop sampling and return the peak in MiB."""
        self.ended.set()
        self.join()
        return self.mib


def _share_mib(pid: str) -> float:
    try:
        lines = Path(f"/proc/{pid}/smaps_rollup").read_text().splitlines()
    except OSError:  # the process has ended
        return 0.0
    return sum(int(line.split()[1]) for line in lines if line.startswith("Pss:")) / 1024


def _processor_s() -> float:
    """Return the processor time of this process and of its children that have ended."""
    return sum(os.times()[:4])


def main() -> dict[str, dict[str, float | str]]:
    """Print and return all figures."""
    figures: dict[str, dict[str, float | str]] = {}
    public = public_figures()
    if public:
        figures["public histories"] = {**public}
        print(
            f"public histories: {public['right']} of {public['histories']} right in {public['seconds']:.2f} s"
        )
        if binary := os.environ.get("TESTBED_PORCUPINE"):
            against_porcupine(Path(binary).resolve())
    else:
        print(f"public histories: none at {histories_folder()}")
    transactions()
    for name, workload in all_workloads().items():
        if workload.serve is not Workload.serve:
            planting(name, workload)
    for title, shape in SHAPES.items():
        one = figures[title] = synthetic_figures(shape)
        print(
            f"{title}: {one['operations']} operations {one['verdict']} in {one['seconds']:.2f} s "
            f"({one['operations_per_s']:.0f}/s); one stale read: {one['stale_verdict']} "
            f"in {one['stale_seconds']:.2f} s"
        )
    for rate in (1000.0, 5000.0):
        one = figures[f"partition, {rate:g}/s"] = partition_figures(rate)
        print(
            f"30 s at {rate:g}/s with a partition: {one['operations']} operations {one['verdict']} "
            f"in {one['check_cpu_s']:.1f} s of processor time"
        )
    one = figures["a million operations"] = million_figures()
    print(
        f"long run: {one['operations']} operations {one['verdict']}, read in {one['read_cpu_s']:.1f} s and "
        f"checked in {one['check_cpu_s']:.1f} s of processor time, {one['peak_mib']:.0f} MiB"
    )
    return figures


def _timed(operations: Sequence[Operation]) -> tuple[JudgedCheck, float]:
    began = time.process_time()
    result = check_linearizable(operations, REGISTER, max_seconds=30.0)
    return result, time.process_time() - began


def _spoilt(operations: list[Operation]) -> list[Operation]:
    """Add a stale read to the key of the middle operation."""
    key = operations[len(operations) // 2].key
    spoilt = make_stale([one for one in operations if one.key == key], random.Random(1))
    return [one for one in operations if one.key != key] + spoilt


if __name__ == "__main__":
    main()
