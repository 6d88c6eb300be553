# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
from __future__ import annotations

import time
from types import ModuleType

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.load.aftermath import Aftermath
from ansible_collections.foundation.testbed.plugins.module_utils.load.main import run_load
from ansible_collections.foundation.testbed.tests.support import services
from load_support import Records, make_program

services.on_path()


@pytest.fixture
def run(tmp_path):
    """A function that runs a load program with a client class in this process."""

    def call(client: type, **changes) -> Records:
        module = ModuleType("fake")
        module.Client = client
        assert run_load(make_program(**changes), time.time_ns() + 50_000_000, str(tmp_path), module) == 0
        return Records(tmp_path)

    return call


@pytest.fixture
def after_the_faults(monkeypatch):
    """A function that registers what happens once the baseline is learned, and the final read is done."""
    await_recovery = Aftermath._await_recovery
    changes = []

    async def with_changes(self, *arguments):
        if self._learning:
            await self._learning
        while changes:
            changes.pop(0)()
        await await_recovery(self, *arguments)

    monkeypatch.setattr(Aftermath, "_await_recovery", with_changes)
    return changes.append
