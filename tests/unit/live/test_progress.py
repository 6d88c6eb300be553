# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Without a terminal, a long task does not leave the output silent."""

from __future__ import annotations

import io
from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.callback import quiet
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter import main_process


@pytest.fixture
def minute_of_a_task(monkeypatch):
    """Return a function that counts the progress lines of a task that takes 65 s."""

    def lines(phase="outside", writes_at_s=(), is_asking=False, task="Fetch"):
        def wait(seconds):
            clock.now_s += seconds
            if clock.now_s in writes_at_s:
                terminal.write("own")
            return clock.now_s > 65

        clock = SimpleNamespace(now_s=0, monotonic=lambda: clock.now_s, wait=wait)
        terminal = quiet.Terminal(output := io.StringIO())
        monkeypatch.setattr(quiet.Terminal, "install", lambda: terminal)
        monkeypatch.setattr(quiet, "time", clock)
        monkeypatch.setattr(quiet, "phase", lambda: phase)
        monkeypatch.setattr(quiet, "is_asking", lambda: is_asking)
        callback = quiet.CallbackModule()
        callback._display = SimpleNamespace(display=terminal.write)
        callback.begin("Create")
        callback.v2_playbook_on_task_start(SimpleNamespace(name="Fetch"), is_conditional=False)
        callback.show_progress(clock)
        return output.getvalue().count(f"Create: {task} ...")

    return lines


def test_a_long_task_is_named_every_twenty_seconds_even_after_other_output(minute_of_a_task):
    assert minute_of_a_task() == minute_of_a_task(writes_at_s=[1]) == 3


@pytest.mark.parametrize(
    "busy", [{"writes_at_s": range(0, 65, 10)}, {"phase": "campaign"}, {"is_asking": True}]
)
def test_a_build_a_search_and_a_question_are_not_interrupted(minute_of_a_task, busy):
    assert minute_of_a_task(**busy) == 0


def test_the_task_of_the_users_playbook_is_named_instead_of_the_one_that_runs_it(minute_of_a_task):
    main_process.name_inner_task("web : Install ü" * 50)
    main_process.name_inner_task("web : Install")
    try:
        assert minute_of_a_task(task="web : Install") == 3
    finally:
        main_process.name_inner_task("")


def test_a_failed_loop_shows_the_error_of_its_failed_item():
    items = [{"msg": "", "stderr": "harmless"}, {"exception": "", "msg": "status 1", "stderr": "no table"}]
    assert quiet.error_of({"msg": "One or more items failed", "results": items}) == "status 1\nno table"
