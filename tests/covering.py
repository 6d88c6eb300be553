# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Measure which source files each slow lab test uses, or run the tests that use a changed file.

Both run `make test-labs`. `measure` does so in a clone of the last commit, whose sources have probes.
"""

from __future__ import annotations

import argparse
import json
import lzma
import subprocess
import sys
from collections.abc import Collection, Mapping
from pathlib import Path
from urllib.parse import unquote

ROOT = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT / ".collections"))

from ansible_collections.foundation.testbed.tests.support import probes  # noqa: E402

SOURCES = ROOT / "tests" / "covering.json.xz"
"""By test file, the files that its slow tests have used."""
CLONE = ROOT / ".cache" / "covering"
LISTS = CLONE / ".cache" / "used"
PASSED = ROOT / ".cache" / "tests" / "passed-changed-tests.txt"
NOT_IN_LABS = ("tests/integration/machines/", "tests/integration/hosts/")


def git(*arguments: str | Path, folder: Path = ROOT) -> list[str]:
    """Return the lines that a command of Git prints."""
    command = ["git", "-c", "core.quotePath=false", *arguments]
    return subprocess.run(
        command, cwd=folder, check=True, stdout=subprocess.PIPE, text=True
    ).stdout.splitlines()


def read_sources() -> dict[str, list[str]]:
    """Return the last measurement."""
    return json.loads(lzma.decompress(SOURCES.read_bytes())) if SOURCES.exists() else {}


def slow_test_files() -> list[str]:
    """Return the files with tests of `make test-labs`."""
    marked = git("grep", "--untracked", "-lE", r"mark\.(slow|alone)", "--", "tests/integration/**/test_*.py")
    return [file for file in marked if not file.startswith(NOT_IN_LABS)]


def touched_tests(tests: Collection[str], sources: Mapping[str, list[str]], changed: set[str]) -> list[str]:
    """Return the test files that have changed, use a changed file, or have never been measured. Pure."""
    return [test for test in tests if test not in sources or not changed.isdisjoint([test, *sources[test]])]


def run_changed(since: str) -> int:
    """Run the slow tests that the changes since a commit touch, including uncommitted ones."""
    changed = {
        *git("diff", "--name-only", "--no-renames", since, "--"),
        *git("ls-files", "-o", "--exclude-standard"),
    }
    sources = read_sources()
    tests = slow_test_files()
    touched = touched_tests(tests, sources, changed)
    unused = changed.difference(tests, *sources.values())
    if unused_sources := sorted(
        file for file in unused if file.startswith(("plugins/", "roles/", "playbooks/"))
    ):
        print("No slow lab test was seen to use:", *unused_sources, sep="\n  ")
    print(
        f"The changes since {since} touch {len(touched)} of {len(tests)} files with slow lab tests.",
        flush=True,
    )
    if not touched:
        return 0
    return subprocess.run(
        ["make", "test-labs", f"FILES={' '.join(touched)}", f"PASSED_LAB_TESTS={PASSED}"], cwd=ROOT
    ).returncode


def measure() -> int:
    """Run the slow tests with probes, and store what they have used. It resumes."""
    if not CLONE.exists():
        git("clone", "--quiet", "--shared", "--no-checkout", ROOT, CLONE)
        (CLONE / ".venv").symlink_to(ROOT / ".venv")
    git("checkout", "--quiet", "--force", *git("rev-parse", "HEAD"), folder=CLONE)
    tracked = git("ls-files", folder=CLONE)
    probes.add_probes(CLONE, tracked)
    try:
        return subprocess.run(["make", "test-labs", f"USED_LISTS={LISTS}"], cwd=CLONE).returncode
    finally:
        store(set(tracked))


def store(tracked: set[str]) -> None:
    """Replace the sources of each test file that has been measured."""
    sources = read_sources()
    for listing in LISTS.glob("*"):
        sources[unquote(listing.name)] = sorted(tracked.intersection(listing.read_text().splitlines()))
    current = {test: sources[test] for test in slow_test_files() if test in sources}
    SOURCES.write_bytes(lzma.compress(json.dumps(current).encode()))
    for mark in Path(probes.NODES_FOLDER).glob(f"{probes.PREFIX}*"):  # of processes without an environment
        mark.unlink()


def main() -> int:
    """Do what the command line asks."""
    parser = argparse.ArgumentParser(description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("changed").add_argument("since", metavar="COMMIT")
    commands.add_parser("measure")
    asked = parser.parse_args()
    return run_changed(asked.since) if asked.command == "changed" else measure()


if __name__ == "__main__":
    sys.exit(main())
