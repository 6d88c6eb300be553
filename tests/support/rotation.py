# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A pytest plugin that runs one of several parts of the test files, so that a few nights run them all."""

from __future__ import annotations

import argparse
import re

import pytest


class Part:
    """The part `2/7` has every seventh file, from the second one. A part without a test passes."""

    def __init__(self, given: str) -> None:
        match = re.fullmatch(r"(\d+)/(\d+)", given)
        if not (match and 1 <= int(match[1]) <= int(match[2])):
            raise argparse.ArgumentTypeError(f"given {given!r}; allowed: a part such as 2/7")
        self.number = int(match[1])
        self.count = int(match[2])

    @pytest.hookimpl(tryfirst=True)  # before anything else leaves out a file
    def pytest_collection_modifyitems(self, config, items):
        files = sorted({item.path for item in items})[self.number - 1 :: self.count]
        config.hook.pytest_deselected(items=[item for item in items if item.path not in files])
        items[:] = [item for item in items if item.path in files]

    def pytest_sessionfinish(self, session, exitstatus):
        if exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and self.count > 1:
            session.exitstatus = pytest.ExitCode.OK
