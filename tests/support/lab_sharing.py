# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A pytest plugin that deploys a lab once for all the test files that use it."""

from __future__ import annotations

import json
from collections.abc import Callable, Collection
from contextlib import AbstractContextManager, ExitStack
from pathlib import Path
from typing import Any

import pytest
from xdist.scheduler import LoadScopeScheduling

PLUGIN = pytest.StashKey["SharedLabs"]()


class SharedLabs:
    """Keeps a lab up from its first test to its last.

    A test asks for a lab with the fixture of that name. The files that use one lab run one after the other,
    on one worker, and the lab is removed before the next other file: even an idle lab takes CPU time.
    A file is never split, so it can use only one shared lab.
    """

    def __init__(self, names: Collection[str]) -> None:
        self.names = set(names)
        self.lab_of_file: dict[str, str] = {}
        self._running: dict[str, Any] = {}
        self._removal = ExitStack()

    def use(self, name: str, deploy: Callable[[], AbstractContextManager[Any]]) -> Any:
        """Return a lab. If it is not up, enter `deploy()`; leaving that must remove it."""
        if name not in self._running:
            self._running[name] = self._removal.enter_context(deploy())
        return self._running[name]

    def remove(self) -> None:
        """Remove the lab that is up, if any. Its next user deploys it again."""
        self._running.clear()
        self._removal.close()

    def pytest_configure(self, config):
        config.stash[PLUGIN] = self

    @pytest.fixture(scope="session")
    @staticmethod
    def shared_labs(request):
        """This plugin. Its teardown removes the lab of a session that ends early, as after Ctrl-C."""
        labs = request.config.stash[PLUGIN]
        yield labs
        labs.remove()

    @pytest.hookimpl(trylast=True)  # after the tests have been selected
    def pytest_collection_modifyitems(self, config, items):
        for item in items:
            if "shared_labs" not in item.fixturenames:  # a file may have its own fixture of such a name
                continue
            file = file_of(item.nodeid)
            for name in self.names.intersection(item.fixturenames):
                if self.lab_of_file.setdefault(file, name) != name:
                    both = " and ".join(sorted([name, self.lab_of_file[file]]))
                    raise pytest.UsageError(f"{file} uses the shared labs {both}; give each its own file")

        groups: dict[str, list[pytest.Item]] = {}
        for item in items:
            groups.setdefault(group_of(item.nodeid, self.lab_of_file), []).append(item)
        items[:] = [item for group in groups.values() for item in group]

        worker = getattr(config, "workerinput", {})
        if worker.get("workerid") == "gw0":
            Path(worker["lab_of_file"]).write_text(json.dumps(self.lab_of_file))

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_teardown(self, item, nextitem):
        """Remove the lab after its last test, once the fixtures that use it have ended."""
        try:
            return (yield)
        finally:
            group = group_of(item.nodeid, self.lab_of_file)
            if nextitem is None or group_of(nextitem.nodeid, self.lab_of_file) != group:
                self.remove()

    @pytest.hookimpl(optionalhook=True)
    def pytest_configure_node(self, node):
        node.workerinput["lab_of_file"] = str(record_of_labs(node.config))


class LabScheduling(LoadScopeScheduling):
    """Gives each worker whole files, and all the files of a shared lab to one worker."""

    def schedule(self):
        # Only workers collect, and they report only the names of the tests. So one of them writes a file.
        record = record_of_labs(self.config)
        self.lab_of_file = json.loads(record.read_text()) if record.exists() else {}
        super().schedule()

    def _split_scope(self, nodeid):
        return group_of(nodeid, self.lab_of_file)


def record_of_labs(config: pytest.Config) -> Path:
    """Return the file from which the scheduler learns the lab of each test file."""
    return config._tmp_path_factory.getbasetemp() / "lab-of-file.json"


def file_of(nodeid: str) -> str:
    """Return the file of a test."""
    return nodeid.partition("::")[0]


def group_of(nodeid: str, lab_of_file: dict[str, str]) -> str:
    """Return the shared lab of a test's file, or that file if it has none."""
    file = file_of(nodeid)
    return lab_of_file.get(file, file)
