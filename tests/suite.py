# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run parts of the tests side by side, retry failures that may be chance, and print one table.

A part is a target of the Makefile. Its output goes to .cache/tests/PART.log, its test results to PART.jsonl.
Only lab tests are retried, on a new lab. Tests that guard safety are never retried.
"""

from __future__ import annotations

import argparse
import contextlib
import hashlib
import json
import os
import shutil
import signal
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor, wait
from dataclasses import asdict, dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT / "tests" / "integration"))

from support import left_on_machine, traces_on_machine  # noqa: E402

LOGS = ROOT / ".cache" / "tests"
# Molecule and bench-faults use labs too, but check verdicts and cleanup.
RETRIED = ("nodes", "slow", "labs", "machines")
JOBS = 2
SLOWEST = 10
LINES_OF_FAILED = 150
LINES_OF_RETRIED = 30


@dataclass
class Test:
    """One test's result; setup, call and teardown are combined."""

    name: str
    seconds: float = 0.0
    skipped: bool = False
    failed_phases: list[str] = field(default_factory=list)
    guards_safety: bool = False

    @property
    def may_be_retried(self) -> bool:
        """Whether the failure may be chance. Something left behind after a test never is."""
        return not self.guards_safety and "teardown" not in self.failed_phases


@dataclass
class Result:
    """How a part ended."""

    part: str
    passed: bool
    seconds: float
    tests: list[Test]
    retried: list[str] = field(default_factory=list)

    @property
    def failed(self) -> list[Test]:
        """The tests that failed."""
        return [test for test in self.tests if test.failed_phases]


def read_tests(lines: list[str]) -> list[Test]:
    """Parse the lines of a report log into one result for each test."""
    tests: dict[str, Test] = {}
    for line in lines:
        entry = json.loads(line)
        if entry["$report_type"] == "CollectReport" and entry["outcome"] == "failed":
            tests[entry["nodeid"]] = Test(entry["nodeid"], failed_phases=["collection"])
        if entry["$report_type"] != "TestReport":
            continue
        test = tests.setdefault(entry["nodeid"], Test(entry["nodeid"]))
        test.seconds += entry["duration"]
        test.skipped |= entry["outcome"] == "skipped"
        test.guards_safety |= "safety" in entry["keywords"]
        if entry["outcome"] == "failed":
            test.failed_phases.append(entry["when"])
    return list(tests.values())


def worth_a_retry(result: Result) -> bool:
    """Whether a part may pass on a second try: it uses labs, and each failure may be chance."""
    if not result.failed or result.part not in RETRIED:
        return False
    return all(test.may_be_retried for test in result.failed)


class Suite:
    """Runs parts, and remembers which have passed on this state of the checkout."""

    def __init__(self, state: str, resume: bool) -> None:
        self.state, self.resume = state, resume
        self.running: set[subprocess.Popen[bytes]] = set()
        self.interrupted = False

    def run_all(self, parts: list[str], jobs: int) -> list[Result]:
        """Run parts, so many at a time."""
        with ThreadPoolExecutor(jobs) as pool:
            waiting = [pool.submit(self._run_or_recall, part) for part in parts]
            try:
                wait(waiting)
            except KeyboardInterrupt:
                self.interrupt()
        return [each.result() for each in waiting]

    def run(self, part: str) -> Result:
        """Run a part; if its failures may be chance, run the failed tests once more."""
        result = self._run_once(part)
        if not self.interrupted and worth_a_retry(result):
            names = [test.name for test in result.failed]
            print(
                f"{part}: retrying {', '.join(names)}",
                *end_of_log(part, LINES_OF_RETRIED),
                sep="\n",
                flush=True,
            )
            keep_files_of_first_try(part)
            again = self._run_once(part, "--last-failed")
            tests = {test.name: test for test in [*result.tests, *again.tests]}
            result = Result(part, again.passed, result.seconds + again.seconds, list(tests.values()), names)
        print(f"{part}: {'passed' if result.passed else 'FAILED'} in {clock(result.seconds)}", flush=True)
        return result

    def interrupt(self) -> None:
        """Stop every part as Ctrl-C does, so that each removes its labs."""
        self.interrupted = True
        for process in self.running:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGINT)

    def _run_or_recall(self, part: str) -> Result:
        record = LOGS / f"{part}.passed.json"
        earlier = json.loads(record.read_bytes()).get(self.state) if self.resume and record.exists() else None
        if earlier:
            print(f"{part}: passed before, on the same files", flush=True)
            return Result(**earlier | {"tests": [Test(**test) for test in earlier["tests"]]})
        result = self.run(part)
        if self.resume and result.passed:
            record.write_text(json.dumps({self.state: asdict(result)}), encoding="utf-8")
        return result

    def _run_once(self, part: str, *arguments: str) -> Result:
        began = time.monotonic()
        report = LOGS / f"{part}.jsonl"
        report.unlink(missing_ok=True)
        if self.interrupted:
            return Result(part, False, 0.0, [])
        with (LOGS / f"{part}.log").open("wb") as log:
            process = subprocess.Popen(
                ["make", "--no-print-directory", part, f"PYTEST_ARGS={' '.join(arguments)}"],
                cwd=ROOT, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True,
            )  # fmt: skip
            self.running.add(process)
            status = process.wait()
            self.running.discard(process)
        tests = read_tests(report.read_text(encoding="utf-8").splitlines()) if report.exists() else []
        return Result(part, status == 0, time.monotonic() - began, tests)


def keep_files_of_first_try(part: str) -> None:
    """Move a part's log and the records of its runs out of the way of a retry."""
    (LOGS / f"{part}.log").rename(LOGS / f"{part}.first.log")
    records = LOGS.with_name("tmp") / part
    if records.exists():
        shutil.rmtree(records.with_suffix(".first"), ignore_errors=True)
        records.rename(records.with_suffix(".first"))


def end_of_log(part: str, lines: int) -> list[str]:
    """Return the last lines of a part's output."""
    log = LOGS / f"{part}.log"
    return log.read_text(encoding="utf-8", errors="replace").splitlines()[-lines:] if log.exists() else []


def clock(seconds: float) -> str:
    """Format seconds as minutes and seconds."""
    return f"{seconds // 60:.0f}:{seconds % 60:02.0f}"


def summary(results: list[Result], seconds: float) -> str:
    """Format the table of all parts, the slowest tests, the retried tests, and the closing line."""
    lines = [f"{'part':<14}{'time':>7}{'passed':>8}{'failed':>8}{'skipped':>9}  result"]
    passed = failed = 0
    for result in results:
        skipped = sum(test.skipped for test in result.tests)
        bad = len(result.failed) or int(not result.passed)
        good = len(result.tests) - len(result.failed) - skipped if result.tests else int(result.passed)
        passed, failed = passed + good, failed + bad
        verdict = "passed" if result.passed else "FAILED"
        lines.append(f"{result.part:<14}{clock(result.seconds):>7}{good:>8}{bad:>8}{skipped:>9}  {verdict}")
    tests = sorted((test for result in results for test in result.tests), key=lambda test: -test.seconds)
    lines += ["", "slowest tests"]
    lines += [f"{test.seconds:7.1f} s  {test.name}" for test in tests[:SLOWEST]]
    retried = [name for result in results for name in result.retried]
    lines += (
        ["", "needed a retry (fix or remove these):", *(f"  {name}" for name in retried)] if retried else []
    )
    return "\n".join([*lines, "", f"total {clock(seconds)}", f"{passed} passed, {failed} failed"])


def fingerprint() -> str:
    """Return a hash of the checkout, including uncommitted changes."""
    commands = (["git", "rev-parse", "HEAD"], ["git", "diff", "HEAD"], ["git", "status", "--porcelain"])
    output = [
        subprocess.run(command, cwd=ROOT, capture_output=True, check=True).stdout for command in commands
    ]
    return hashlib.sha256(b"".join(output)).hexdigest()


def main() -> int:
    """Run the parts given on the command line."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("parts", nargs="+", metavar="PART", help="targets of the Makefile, the longest first")
    parser.add_argument("--then", nargs="+", default=[], metavar="PART", help="parts that must run alone")
    parser.add_argument("--resume", action="store_true", help="leave out what has passed on this very state")
    asked = parser.parse_args()
    LOGS.mkdir(parents=True, exist_ok=True)
    suite, began, before = Suite(fingerprint(), asked.resume), time.monotonic(), traces_on_machine()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    results = suite.run_all(asked.parts, JOBS) + suite.run_all(asked.then, 1)
    for result in results:
        if not result.passed:
            lines = end_of_log(result.part, LINES_OF_FAILED)
            print(f"\n==== {result.part}: the end of its log in {LOGS}", *lines, sep="\n")
    left = left_on_machine(before)
    if left:
        results.append(Result("cleanup", False, 0.0, []))
        print("\nleft on this machine:", *left, sep="\n  ")
    print("\n" + summary(results, time.monotonic() - began))
    return 0 if all(result.passed for result in results) else 1


if __name__ == "__main__":
    sys.exit(main())
