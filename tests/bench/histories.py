# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Measure `testbed check` on large files beside the release 4614d57, and beside Porcupine.

TESTBED_PORCUPINE may name the test binary of Porcupine, in the folder of its sources.
"""

from __future__ import annotations

import os
import random
import re
import subprocess
import tempfile
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.linearizable import Linearizability
from ansible_collections.foundation.testbed.plugins.plugin_utils.histories.file import read_any
from ansible_collections.foundation.testbed.tests.bench.overhead import (
    EARLIER,
    PROGRAMS,
    ROOT,
    check_out_earlier,
)

CLIENTS = 10
CHECK = """
import sys
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter import check_history
sys.exit(check_history.check_history(sys.argv[1], "", sys.argv[2])["testbed_exit"])
"""
Served = Iterator[tuple[str, str, str]]
"""For each operation of a correct system: its name, and the values of invocation and completion as EDN."""


def registers(count: int, rng: random.Random) -> Served:
    """Yield reads, writes and comparisons on 100 registers."""
    held: defaultdict[int, Any] = defaultdict(lambda: "nil")
    for number in range(count):
        key, f = rng.randrange(100), rng.choice(["read", "read", "write", "cas"])
        value = {"read": held[key], "write": number, "cas": f"[{held[key]} {number}]"}[f]
        yield f, f"[{key} {'nil' if f == 'read' else value}]", f"[{key} {value}]"
        held[key] = held[key] if f == "read" else number


def sets(count: int, _rng: random.Random) -> Served:
    """Yield additions to one set, with five reads."""
    elements = []
    for number in range(1, count + 1):
        if number % (count // 5):
            elements.append(str(number))
            yield "add", elements[-1], elements[-1]
        else:
            yield "read", "nil", f"#{{{' '.join(elements)}}}"


def transactions(count: int, rng: random.Random) -> Served:
    """Yield transactions on ten lists at a time, each of which gets 32 elements, as in Elle's tests."""
    names, lists = list(range(10)), defaultdict[int, list[str]](list)
    for _ in range(count):
        sent, answer = [], []
        for place in rng.choices(range(10), k=rng.randint(1, 4)):
            name, elements = names[place], lists[names[place]]
            if rng.random() < 0.5:
                sent.append(f"[:r {name} nil]")
                answer.append(f"[:r {name} [{' '.join(elements)}]]")
            else:
                elements.append(str(len(elements) + 1))
                sent.append(f"[:append {name} {elements[-1]}]")
                answer.append(sent[-1])
                names[place] += 10 * (len(elements) == 32)
        yield "txn", f"[{' '.join(sent)}]", f"[{' '.join(answer)}]"


CASES: dict[str, tuple[Callable[[int, random.Random], Served], int]] = {
    "register": (registers, 1_000_000),
    "set": (sets, 1_000_000),
    "list_append": (transactions, 100_000),
}


def edn_lines(served: Served) -> Iterator[str]:
    """Yield the events as Jepsen writes them; every client is always busy."""
    event = "{{:index {0}, :time {0}00000, :type :{1}, :process {2}, :f :{3}, :value {4}}}\n".format
    running: dict[int, tuple[str, str]] = {}
    index = 0
    for number, (f, sent, answer) in enumerate(served):
        process = number % CLIENTS
        if process in running:
            yield event(index := index + 1, "ok", process, *running.pop(process))
        yield event(index := index + 1, "invoke", process, f, sent)
        running[process] = f, answer
    for process, completion in running.items():
        yield event(index := index + 1, "ok", process, *completion)


def cost(checkout: Path, history: Path) -> tuple[float, float]:
    """Return the CPU seconds of a check with its report, and the peak memory of its largest process in MB."""
    command = [checkout / PROGRAMS / "python", "-c", CHECK, str(history), str(history.with_name("runs"))]
    env = {**os.environ, "PYTHONPATH": str(checkout / ".collections")}
    with subprocess.Popen(command, env=env, stdout=subprocess.DEVNULL) as process:
        _, status, usage = os.wait4(process.pid, 0)
    if status:
        raise SystemExit(f"{history.name} did not pass in {checkout}")
    return usage.ru_utime + usage.ru_stime, usage.ru_maxrss * 1024 / 1e6


def compare(model: str, earlier: Path, work: Path) -> None:
    """Print the cost of one model in both releases, and of a tenth of the operations."""
    serve, count = CASES[model]
    large, small = work / "large.edn", work / "small.edn"
    for path, operations in ((large, count), (small, count // 10)):
        with path.open("w", encoding="utf-8") as stream:
            stream.writelines(edn_lines(serve(operations, random.Random(1))))
    (before_s, before_mb), (now_s, now_mb) = cost(earlier, large), cost(ROOT, large)
    print(
        f"{count:,} of {model}: {now_s:.1f} s, {now_mb:.0f} MB; "
        f"{EARLIER}: {before_s:.1f} s, {before_mb:.0f} MB; "
        f"{before_s / now_s:.1f} times faster (target >= 3); "
        f"{now_s / cost(ROOT, small)[0]:.1f} times the cost of a tenth (target <= 12)",
        flush=True,
    )


def against_porcupine(binary: Path, name: str, times: int = 5) -> None:
    """Print the time that both checkers need for the verdict on a key-value history, on one core."""
    options = [f"-test.bench=Kv50Clients{name.title()}$", f"-test.benchtime={times}x", "-test.cpu=1"]
    output = subprocess.check_output([binary, "-test.run=^$", *options], cwd=binary.parent, text=True)
    theirs_s = float(re.findall(r"(\d+) ns/op", output)[0]) / 1e9
    history = read_any(binary.parent / f"test_data/kv/c50-{name}.txt")
    checker, began_s = Linearizability("", history.workload.model), time.perf_counter()
    (verdict,) = {checker.without_proof(history.operations).verdict for _ in range(times)}
    ours_s = (time.perf_counter() - began_s) / times
    print(f"c50-{name}: {verdict} in {ours_s:.3f} s; Porcupine {theirs_s:.3f} s (target: at most twice that)")


def main() -> None:
    """Print all figures."""
    if binary := os.environ.get("TESTBED_PORCUPINE"):
        for name in ("ok", "bad"):
            against_porcupine(Path(binary).resolve(), name)
    with tempfile.TemporaryDirectory(prefix="testbed-bench-") as folder:
        earlier = check_out_earlier(Path(folder))
        for model in CASES:
            compare(model, earlier, Path(folder))
