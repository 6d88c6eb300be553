# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A twin remembers the handlers that Ansible forgets when a playbook fails."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
from pathlib import Path

from ansible_collections.foundation.testbed.plugins.plugin_utils.twin import unfinished
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.playbooks import PlaybookResult
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible import task_events
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible.handlers import (
    Handler,
    Handlers,
    parse_handlers,
)
from hypothesis import given
from hypothesis import strategies as st

FILES = {
    "roles/web/tasks/main.yml": "- {debug: {}, changed_when: true, notify: 'web : In a role'}",
    "roles/web/handlers/main.yml": "- {name: In a role, debug: {}}",
    "included.yml": "- debug: {}",
    "play.yml": """
- hosts: all
  gather_facts: false
  vars: {secret: hunter2}
  tasks:
    - {debug: {}, changed_when: true, notify: [Flushed, Skipped, Once, Included, Meta]}
    - meta: flush_handlers
    - {debug: {}, notify: Unchanged}
    - {debug: {}, changed_when: true, notify: ["Restart {{ secret }}", topic]}
    - include_role: {name: web}
    - {fail: {}, when: inventory_hostname == 'n2'}
  handlers:
    - {name: Flushed, debug: {}}
    - {name: Skipped, debug: {}, when: false}
    - {name: Once, debug: {}, run_once: true}
    - {name: Included, include_tasks: included.yml}
    - {name: Meta, meta: noop}
    - {name: Unchanged, debug: {}}
    - {name: "Restart {{ secret }}", debug: {}}
    - {name: First listener, debug: {}, listen: topic}
    - {name: Failing listener, fail: {}, listen: topic}
""",
}
RESTART = Handler(host="n1", name="Restart")
RELOAD = Handler(host="n1", name="Reload")


def result(status, pending=(), succeeded=(), has_begun=True):
    return PlaybookResult(status, [], [], has_begun, Handlers(pending, succeeded))


def test_the_handlers_that_were_notified_and_did_not_succeed_are_named_without_secrets(tmp_path):
    for name, text in (FILES | {"callbacks/events.py": Path(task_events.__file__).read_text()}).items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    done = subprocess.run(
        [shutil.which("ansible-playbook"), "-i", "n1,n2", "-c", "local", "play.yml"],
        cwd=tmp_path,
        env={**os.environ, "ANSIBLE_CALLBACK_PLUGINS": str(tmp_path / "callbacks")},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    assert "callback" not in done.stderr
    events = (tmp_path / task_events.HANDLERS_FILE).read_text()
    assert "hunter2" not in events
    assert {(handler.host, handler.name) for handler in parse_handlers(events).pending} == {
        ("n1", "Failing listener"),
        ("n1", "web : In a role"),
        ("n2", "Restart {{ secret }}"),
        ("n2", "First listener"),
        ("n2", "Failing listener"),
        ("n2", "web : In a role"),
    }


@given(st.text(), st.text(), st.lists(st.booleans(), min_size=1))
def test_a_handlers_last_event_counts_whatever_else_is_in_the_file(name, noise, states):
    lines = [json.dumps({"host": "n1", "name": name, "is_pending": state}) for state in states]
    handlers = parse_handlers("\n".join([noise, *lines, lines[0][:-1]]))
    [handler] = handlers.pending if states[-1] else handlers.succeeded
    assert handler.name.isprintable()
    assert len(handlers.pending) + len(handlers.succeeded) == 1


def test_a_first_try_that_passes_or_starts_no_task_leaves_nothing_undone():
    assert unfinished.left_undone(None, result(0)) is None
    assert unfinished.left_undone(None, result(4, has_begun=False)) is None
    assert unfinished.left_undone(None, result(2)) == unfinished.Unfinished()


def test_lost_handlers_add_up_over_failed_tries_until_they_run():
    first = unfinished.left_undone(None, result(2, [RESTART]))
    assert unfinished.left_undone(first, result(2, has_begun=False)) == first
    second = unfinished.left_undone(first, result(2, [RELOAD, RESTART]))
    assert second.handlers == [RESTART, RELOAD]
    partly = unfinished.left_undone(second, result(0, succeeded=[RESTART]))
    assert partly.handlers == [RELOAD]
    assert "Reload" in unfinished.warning_after_success(partly)
    fully = unfinished.left_undone(second, result(0, succeeded=[RESTART, RELOAD]))
    assert not unfinished.warning_after_success(fully)


def test_an_interrupted_try_keeps_the_earlier_handlers_and_stays_in_doubt(tmp_path):
    assert unfinished.Unfinished.read(tmp_path) is None
    unfinished.remember(tmp_path, unfinished.if_interrupted(unfinished.Unfinished(handlers=[RESTART])))
    earlier = unfinished.Unfinished.read(tmp_path)
    assert earlier == unfinished.Unfinished(was_interrupted=True, handlers=[RESTART])
    assert unfinished.warning_after_success(unfinished.left_undone(earlier, result(0, succeeded=[RESTART])))


def test_a_damaged_memory_counts_as_an_interrupted_try(tmp_path):
    (tmp_path / unfinished.FILE).write_text("")
    assert unfinished.Unfinished.read(tmp_path).was_interrupted
