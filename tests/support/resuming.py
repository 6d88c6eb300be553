# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A pytest plugin that leaves out the files whose tests have all passed in earlier sessions."""

from __future__ import annotations

from pathlib import Path

import pytest


class Resuming:
    """Lists each passed test in a file. Files are repeated whole, as their tests may build on each other."""

    def __init__(self, record: Path, is_worker: bool) -> None:
        self.record = record
        self.is_worker = is_worker
        self.passed = set(record.read_text().splitlines()) if record.exists() else set()
        self.awaiting_teardown: set[str] = set()

    @pytest.hookimpl(trylast=True)
    def pytest_collection_modifyitems(self, config, items):
        unfinished = {item.path for item in items if item.nodeid not in self.passed}
        config.hook.pytest_deselected(items=[item for item in items if item.path not in unfinished])
        items[:] = [item for item in items if item.path in unfinished]

    def pytest_runtest_logreport(self, report):
        if self.is_worker:
            return
        if report.failed:
            self.awaiting_teardown.discard(report.nodeid)
            self.passed.discard(report.nodeid)
        elif report.when == "call" and report.passed:  # the suite has to see each skip again
            self.awaiting_teardown.add(report.nodeid)
        elif report.when == "teardown" and report.nodeid in self.awaiting_teardown:
            self.passed.add(report.nodeid)
        self.record.write_text("\n".join(sorted(self.passed)))

    def pytest_sessionfinish(self, session, exitstatus):
        if exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and self.passed:
            session.exitstatus = pytest.ExitCode.OK
