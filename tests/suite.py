# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run parts of the tests side by side, retry failures that may be chance, and print one table.

A part is a target of the Makefile. Its output goes to .cache/tests/PART.log, its test results to PART.jsonl.
Only lab tests are retried, on a new lab. Tests that guard safety are never retried.
A skipped test fails unless tests/skips.yml lists its reason.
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

import yaml

ROOT = Path(__file__).resolve().parents[1]
sys.path[:0] = [str(ROOT / "tests" / "integration"), str(ROOT / ".collections")]

from ansible_collections.foundation.testbed.tests.support import cpu_time, progress  # noqa: E402
from support import left_on_machine, measure_pace, traces_on_machine  # noqa: E402

LOGS = ROOT / ".cache" / "tests"
# Molecule and bench-faults use labs too, but check verdicts and cleanup.
RETRIED = ("nodes", "slow", "labs", "machines")
ALLOWED_SKIPS = yaml.safe_load((ROOT / "tests" / "skips.yml").read_bytes())
COUNT_TESTS = ("-v", "-o", "console_output_style=count")
PROGRESS_EVERY_S = 20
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
    unlisted_skip: str = ""

    def skip(self, reason: str) -> None:
        """Count the test as skipped if its file is listed with this reason, and as failed otherwise."""
        allowed = ALLOWED_SKIPS.get(self.name.partition("::")[0])
        if allowed and reason.startswith(allowed):
            self.skipped = True
        else:
            self.unlisted_skip = reason
            self.failed_phases.append("skip")

    @property
    def may_be_retried(self) -> bool:
        """Whether the failure may be chance. Something left behind after a test never is."""
        return not self.guards_safety and {"teardown", "skip"}.isdisjoint(self.failed_phases)


@dataclass
class Result:
    """How a part ended."""

    part: str
    passed: bool
    seconds: float
    tests: list[Test]
    retried: list[str] = field(default_factory=list)
    cpu_s: float = 0.0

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
        if entry.get("outcome") == "skipped":
            reason = "expected to fail" if "wasxfail" in entry else entry["longrepr"][-1]
            tests.setdefault(entry["nodeid"], Test(entry["nodeid"])).skip(reason.removeprefix("Skipped: "))
        if entry["$report_type"] != "TestReport":
            continue
        test = tests.setdefault(entry["nodeid"], Test(entry["nodeid"]))
        test.seconds += entry["duration"]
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
        self.running: dict[str, subprocess.Popen[bytes]] = {}
        self.began = time.monotonic()
        self.pace = measure_pace()
        self.interrupted = False

    def run_all(self, parts: list[str], jobs: int) -> list[Result]:
        """Run parts, so many at a time."""
        with ThreadPoolExecutor(jobs) as pool:
            waiting = [pool.submit(self._run_or_recall, part) for part in parts]
            try:
                while wait(waiting, PROGRESS_EVERY_S).not_done:
                    self._show_progress()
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
            seconds = result.seconds + again.seconds
            cpu_s = result.cpu_s + again.cpu_s
            result = Result(part, again.passed, seconds, list(tests.values()), names, cpu_s)
        verdict = "passed" if result.passed else "FAILED"
        self._show(f"{part}: {verdict} in {clock(result.seconds)}, {result.cpu_s:.0f} CPU seconds")
        return result

    def interrupt(self) -> None:
        """Stop every part as Ctrl-C does, so that each removes its labs."""
        self.interrupted = True
        for process in list(self.running.values()):
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGINT)

    def _show(self, line: str) -> None:
        print(f"{clock(time.monotonic() - self.began):>6}  {line}", flush=True)

    def _show_progress(self) -> None:
        parts = list(self.running)
        self._show("; ".join(f"{part}: {progress.progress_of(read_log(part))}" for part in parts))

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
        self._show(f"{part}: started")
        pace = {"TEST_PACE": str(self.pace)} if part == "nodes" else {}
        with (LOGS / f"{part}.log").open("wb") as log:
            process = subprocess.Popen(
                ["make", "--no-print-directory", part, f"PYTEST_ARGS={' '.join(COUNT_TESTS + arguments)}"],
                cwd=ROOT, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True,
                env=os.environ | pace,
            )  # fmt: skip
            self.running[part] = process
            cpu_time.set_priority(process.pid, part)
            _pid, status, usage = os.wait4(process.pid, 0)
            process.returncode = os.waitstatus_to_exitcode(status)
            del self.running[part]
        tests = read_tests(report.read_text(encoding="utf-8").splitlines()) if report.exists() else []
        passed = process.returncode == 0 and not any(test.failed_phases for test in tests)
        return Result(part, passed, time.monotonic() - began, tests, cpu_s=usage.ru_utime + usage.ru_stime)


def keep_files_of_first_try(part: str) -> None:
    """Move a part's log and the records of its runs out of the way of a retry."""
    (LOGS / f"{part}.log").rename(LOGS / f"{part}.first.log")
    records = LOGS.with_name("tmp") / part
    if records.exists():
        shutil.rmtree(records.with_suffix(".first"), ignore_errors=True)
        records.rename(records.with_suffix(".first"))


def read_log(part: str) -> str:
    """Return a part's output so far."""
    try:
        return (LOGS / f"{part}.log").read_text(encoding="utf-8", errors="replace")
    except FileNotFoundError:
        return ""


def end_of_log(part: str, lines: int) -> list[str]:
    """Return the last lines of a part's output."""
    return read_log(part).splitlines()[-lines:]


def clock(seconds: float) -> str:
    """Format seconds as minutes and seconds."""
    minutes, rest = divmod(round(seconds), 60)
    return f"{minutes}:{rest:02}"


def summary(results: list[Result], seconds: float, machine_cpu_s: float = 0.0) -> str:
    """Format the table of all parts, the slowest tests, the retried tests, and the closing line."""
    lines = [f"{'part':<14}{'time':>7}{'CPU s':>7}{'passed':>8}{'failed':>8}{'skipped':>9}  result"]
    passed = failed = 0
    for result in results:
        skipped = sum(test.skipped for test in result.tests)
        bad = len(result.failed) or int(not result.passed)
        good = len(result.tests) - len(result.failed) - skipped if result.tests else int(result.passed)
        passed, failed = passed + good, failed + bad
        verdict = "passed" if result.passed else "FAILED"
        times = f"{clock(result.seconds):>7}{result.cpu_s:>7.0f}"
        lines.append(f"{result.part:<14}{times}{good:>8}{bad:>8}{skipped:>9}  {verdict}")
    lines += [
        "A part's CPU seconds leave out its nodes and other detached processes.",
        f"With those, and with unrelated programs, this machine used {machine_cpu_s:.0f} CPU seconds.",
    ]
    tests = sorted((test for result in results for test in result.tests), key=lambda test: -test.seconds)
    lines += ["", "slowest tests"]
    lines += [f"{test.seconds:7.1f} s  {test.name}" for test in tests[:SLOWEST]]
    retried = [name for result in results for name in result.retried]
    lines += (
        ["", "needed a retry (fix or remove these):", *(f"  {name}" for name in retried)] if retried else []
    )
    if skips := [f"  {test.name}: {test.unlisted_skip}" for test in tests if test.unlisted_skip]:
        lines += ["", "skipped for a reason that tests/skips.yml does not list:", *skips]
    return "\n".join([*lines, "", f"total {clock(seconds)}", f"{passed} passed, {failed} failed"])


def fingerprint() -> str:
    """Return a hash of the checkout, including uncommitted changes."""
    commands = (["git", "rev-parse", "HEAD"], ["git", "diff", "HEAD"], ["git", "status", "--porcelain"])
    output = [
        subprocess.run(command, cwd=ROOT, capture_output=True, check=True).stdout for command in commands
    ]
    return hashlib.sha256(b"".join(output)).hexdigest()


def leftovers(before: dict[str, list[str]], is_resumed: bool) -> list[str]:
    """Return what the tests have left on this machine, also before the run was resumed."""
    if not is_resumed:
        return left_on_machine(before)
    record = LOGS / "leftovers.json"
    earlier = json.loads(record.read_bytes()) if record.exists() else []
    unrelated = {
        kind: [line for line in lines if f"{kind}: {line}" not in earlier] for kind, lines in before.items()
    }
    left = left_on_machine(unrelated)
    record.write_text(json.dumps(left), encoding="utf-8")
    return left


def main() -> int:
    """Run the parts given on the command line."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("parts", nargs="+", metavar="PART", help="targets of the Makefile, the longest first")
    parser.add_argument("--then", nargs="+", default=[], metavar="PART", help="parts that must run alone")
    parser.add_argument("--resume", action="store_true", help="leave out what has passed on this very state")
    asked = parser.parse_args()
    LOGS.mkdir(parents=True, exist_ok=True)
    suite = Suite(fingerprint(), asked.resume)
    before = traces_on_machine()
    cpu_before_s = cpu_time.machine_cpu_s()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    signal.signal(signal.SIGINT, signal.default_int_handler)  # or the parts of a background job ignore it
    results = suite.run_all(asked.parts, JOBS) + suite.run_all(asked.then, 1)
    for result in results:
        if not result.passed:
            lines = end_of_log(result.part, LINES_OF_FAILED)
            print(f"\n==== {result.part}: the end of its log in {LOGS}", *lines, sep="\n")
    left = leftovers(before, is_resumed=asked.resume or "PASSED_LAB_TESTS" in os.environ)
    if left:
        results.append(Result("cleanup", False, 0.0, []))
        print("\nleft on this machine:", *left, sep="\n  ")
    print("\n" + summary(results, time.monotonic() - suite.began, cpu_time.machine_cpu_s() - cpu_before_s))
    return 0 if all(result.passed for result in results) else 1


if __name__ == "__main__":
    sys.exit(main())
