# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The `sysctl` of a twin's server in a container.

The real program gets the container's own keys, and reports unknown ones. A key that is shared with the
machine is only remembered, and read back, so that a playbook succeeds and changes nothing when it runs again.
/proc/sys keeps showing what is in force.
"""

from __future__ import annotations

import getopt
import glob
import re
import subprocess
import sys
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Callable, Optional

from .kernel_settings import (
    DISTRIBUTION_FILES,
    STAND_INS,
    Assignment,
    Kernel,
    is_own,
    key_of,
    name_of,
    parse_assignment,
)

REAL_SYSCTL = f"/{STAND_INS}/sysctl.real"
DEFAULT_FILE = "/etc/sysctl.conf"
SHORT_OPTIONS = "aAXbdehnNopfqr:Vwx"
LONG_OPTIONS = {
    "all": "-a", "binary": "-b", "deprecated": "--deprecated", "dry-run": "--dry-run", "help": "-h",
    "ignore": "-e", "load": "-p", "names": "-N", "pattern=": "-r", "quiet": "-q", "system": "--system",
    "values": "-n", "version": "-V", "write": "-w",
}  # fmt: skip
OUTPUT_OPTIONS = ("-b", "-e", "-n", "-N", "-q")

RealSysctl = Callable[[Sequence[str]], int]
"""Runs the real program with some arguments, and returns its exit status."""


@dataclass(frozen=True)
class Call:
    """The arguments of `sysctl`: its options in their short forms, and the names, assignments or files."""

    options: dict[str, str]
    operands: list[str]


def parse_call(arguments: Sequence[str]) -> Optional[Call]:
    """Return the parsed arguments; None if `sysctl` does not take them."""
    split: list[str] = []
    for argument in arguments:  # getopt knows no optional values, as in -pFILE and --load=FILE
        if argument.startswith("--load="):
            split += ["-p", argument.partition("=")[2]]
        elif argument.startswith(("-p", "-f")) and argument[2:]:
            split += ["-p", argument[2:]]
        else:
            split.append(argument)
    try:
        options, operands = getopt.gnu_getopt(split, SHORT_OPTIONS, list(LONG_OPTIONS))
    except getopt.GetoptError:
        return None
    short = {f"--{name.rstrip('=')}": option for name, option in LONG_OPTIONS.items()} | {"-f": "-p"}
    return Call({short.get(option, option): value for option, value in options}, operands)


class Sysctl:
    """One call of `sysctl`. Each method returns an exit status, and goes on after an error."""

    def __init__(self, call: Call, kernel: Kernel, real: RealSysctl):
        self._options = call.options
        self._operands = call.operands
        self._kernel = kernel
        self._real = real

    def run(self) -> int:
        """Load files, or set and show the keys that were named."""
        if "--system" in self._options:
            files = [*self._kernel.configuration_files("sysctl.d"), self._kernel.root / DEFAULT_FILE[1:]]
            statuses = [self._load(str(file), is_announced=True) for file in files if file.exists()]
        elif "-p" in self._options:
            statuses = [self._load(file) for file in _expand(self._operands or [DEFAULT_FILE])]
        else:
            statuses = [self._set_or_show(operand) for operand in self._operands]
        return max(statuses, default=0)

    def _load(self, file: str, is_announced: bool = False) -> int:
        try:
            text = sys.stdin.read() if file == "-" else Path(file).read_text("utf-8", errors="replace")
        except OSError as error:
            return _fail(f'cannot open "{file}": {error.strerror}')
        if is_announced and "-q" not in self._options:
            print(f"* Applying {file} ...", flush=True)
        is_distributions = Path(file).name in DISTRIBUTION_FILES
        statuses = [0]
        for assignment in filter(None, map(parse_assignment, text.splitlines())):
            if not re.search(self._options.get("-r", ""), assignment.name):
                continue
            if is_distributions and not is_own(key_of(assignment.name)):
                continue
            status = max(self._set(match) for match in self._matches(assignment))
            statuses.append(0 if assignment.may_fail else status)
        return max(statuses)

    def _matches(self, assignment: Assignment) -> list[Assignment]:
        """Return an assignment for each key that a name with wildcards matches, or else the given one."""
        top = self._kernel.root / "proc/sys"
        paths = sorted(glob.glob(f"{top}/{key_of(assignment.name)}"))  # noqa: PTH207
        names = [name_of(str(Path(path).relative_to(top))) for path in paths]
        return [assignment._replace(name=name) for name in names] or [assignment]

    def _set_or_show(self, operand: str) -> int:
        if assignment := parse_assignment(operand):
            return self._set(assignment)
        value = self._kernel.stand_in_value(key_of(operand))
        if value is None or "-w" in self._options:
            return self._ask_real(operand)
        self._show(key_of(operand), "\t".join(value.split()))
        return 0

    def _set(self, assignment: Assignment) -> int:
        name, value, _may_fail = assignment
        key = key_of(name)
        if not self._kernel.is_shared(key, value):
            status = self._ask_real("-w", "--", f"{name}={value}")
            if status == 0 and "--dry-run" not in self._options:
                self._kernel.forget(key)
            return status
        if not self._kernel.accepts(key, value):
            return _fail(f'setting key "{name_of(key)}": Invalid argument')
        try:
            if "--dry-run" not in self._options:
                self._kernel.remember(key, value)
        except OSError:
            return _fail(f'permission denied on key "{name_of(key)}"')
        if "-q" not in self._options:
            self._show(key, value)
        return 0

    def _ask_real(self, *arguments: str) -> int:
        passed_on = (*OUTPUT_OPTIONS, "-w", "--dry-run")
        return self._real([*(option for option in passed_on if option in self._options), *arguments])

    def _show(self, key: str, value: str) -> None:
        if "-N" in self._options:
            line = name_of(key)
        elif "-n" in self._options or "-b" in self._options:
            line = value
        else:
            line = f"{name_of(key)} = {value}"
        print(line, end="" if "-b" in self._options else "\n", flush=True)


def _expand(patterns: Sequence[str]) -> Iterator[str]:
    for pattern in patterns:
        yield from sorted(glob.glob(pattern)) or [pattern]  # noqa: PTH207


def _fail(message: str) -> int:
    print(f"sysctl: {message}", file=sys.stderr)
    return 1


def _run_real(arguments: Sequence[str]) -> int:
    return subprocess.run(["sysctl", *arguments], executable=REAL_SYSCTL, check=False).returncode


def main(arguments: Sequence[str], kernel: Optional[Kernel] = None, real: RealSysctl = _run_real) -> int:
    """Act as `sysctl`. The real one lists all keys, and answers wrong arguments and calls for help."""
    call = parse_call(arguments)
    if call is None or {"-a", "-A", "-X", "-d", "-h", "-V"} & set(call.options):
        return real(arguments)
    if not call.operands and not {"-p", "--system"} & set(call.options):
        return real(arguments)
    return Sysctl(call, kernel or Kernel(), real).run()
