# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A pytest plugin that leaves out the files whose tests have all passed in earlier sessions."""

from __future__ import annotations

from pathlib import Path

import pytest

SKIPPED = "skipped "


class Resuming:
    """Lists each passed or skipped test in a file.

    A file with a failed or missing test is repeated whole, as its tests may build on each other. A skipped
    test is repeated alone, as the suite has to see its reason again.
    """

    def __init__(self, record: Path, is_worker: bool) -> None:
        self.record = record
        self.is_worker = is_worker
        self.lines = set(record.read_text().splitlines()) if record.exists() else set()
        self.awaiting_teardown: set[str] = set()

    @pytest.hookimpl(trylast=True)
    def pytest_collection_modifyitems(self, config, items):
        skipped = {item for item in items if SKIPPED + item.nodeid in self.lines}
        unfinished = {item.path for item in items if item.nodeid not in self.lines and item not in skipped}
        repeated = skipped | {item for item in items if item.path in unfinished}
        config.hook.pytest_deselected(items=[item for item in items if item not in repeated])
        items[:] = [item for item in items if item in repeated]

    def pytest_runtest_logreport(self, report):
        if self.is_worker:
            return
        if report.failed:
            self.awaiting_teardown.discard(report.nodeid)
            self.lines -= {report.nodeid, SKIPPED + report.nodeid}
        elif report.skipped:
            self.lines.add(SKIPPED + report.nodeid)
        elif report.when == "call":
            self.awaiting_teardown.add(report.nodeid)
        elif report.when == "teardown" and report.nodeid in self.awaiting_teardown:
            self.lines.discard(SKIPPED + report.nodeid)
            self.lines.add(report.nodeid)
        self.record.write_text("\n".join(sorted(self.lines)))

    def pytest_sessionfinish(self, session, exitstatus):
        if exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and self.lines:
            session.exitstatus = pytest.ExitCode.OK
