# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A twin remembers the handlers that Ansible forgets when a playbook fails."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

from ansible_collections.foundation.testbed.plugins.plugin_utils.twin import unfinished
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.playbooks import PlaybookResult
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible import task_events
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible.handlers import (
    Changes,
    FollowUp,
    Handler,
    Handlers,
    parse_changes,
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
REPEATED = """
- hosts: all
  gather_facts: false
  tasks:
    - copy: {content: new, dest: "{{ inventory_hostname }}.conf"}
      notify: [Restart, Other]
      register: written
    - {name: Migrate, debug: {}, when: written is changed}
  handlers:
    - {name: Restart, shell: "echo once >> {{ inventory_hostname }}.restarted"}
    - {name: Other, debug: {}}
"""
MIGRATE = FollowUp(
    host="n1", name="Migrate", place="a.yml:3", variables=("written", "changed"), has_run=False
)


def result(status, pending=(), succeeded=(), registered=(), follow_ups=()):
    return PlaybookResult(
        status, [], [], Handlers(pending, succeeded), changes=Changes(registered, follow_ups)
    )


def after(*results):
    tries = unfinished.Unfinished()
    for each in results:
        tries = unfinished.after_try(tries, each, "sum")
    return tries


def play(folder, files, *arguments):
    for name, text in (files | {"callbacks/events.py": Path(task_events.__file__).read_text()}).items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return subprocess.run(
        [shutil.which("ansible-playbook"), "-i", "n1,n2", "-c", "local", "play.yml", *arguments],
        cwd=folder,
        env={**os.environ, "ANSIBLE_CALLBACK_PLUGINS": str(folder / "callbacks")},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )


def test_a_repeat_runs_a_lost_handler_once_on_its_host_and_reports_a_task_that_missed_the_change(tmp_path):
    lost = {
        task_events.LOST_HANDLERS_FILE: json.dumps([["n1", "Restart"]]),
        "n1.conf": "new",
        "n2.conf": "new",
    }
    done = play(tmp_path, {"play.yml": REPEATED} | lost, "-e", f"ansible_python_interpreter={sys.executable}")
    assert done.returncode == 0, done.stdout
    assert {path.name: path.read_text() for path in tmp_path.glob("*.restarted")} == {
        "n1.restarted": "once\n"
    }
    assert parse_handlers((tmp_path / task_events.HANDLERS_FILE).read_text()) == Handlers([], [RESTART])
    changes = parse_changes((tmp_path / task_events.CHANGES_FILE).read_text())
    assert not changes.variables
    assert {(task.host, task.has_run, "written" in task.variables) for task in changes.follow_ups} == {
        ("n1", False, True),
        ("n2", False, True),
    }


def test_the_handlers_that_were_notified_and_did_not_succeed_are_named_without_secrets(tmp_path):
    done = play(tmp_path, FILES)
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


def test_a_failed_try_is_continued_only_with_the_same_files_and_a_known_end():
    tries = after(result(2, [RESTART]))
    assert not tries.reason_to_start_over("sum")
    assert tries.reason_to_start_over("other")
    assert tries.model_copy(update={"was_interrupted": True}).reason_to_start_over("sum")


def test_lost_handlers_add_up_over_failed_tries_and_a_pass_without_them_does_not_count():
    failed = [result(2, [RESTART]), result(2, [RELOAD, RESTART])]
    assert after(*failed).handlers == [RESTART, RELOAD]
    assert after(*failed, result(0, succeeded=[RESTART])).reason_to_start_over("sum")
    assert not after(*failed, result(0, succeeded=[RESTART, RELOAD])).lost
    assert not after(result(0, [RESTART])).lost


def test_a_skipped_task_is_lost_only_if_a_failed_try_had_its_change_and_did_not_reach_it():
    skipping = result(0, follow_ups=[MIGRATE])
    reached = [MIGRATE.model_copy(update={"has_run": True})]
    assert after(result(2, registered=["written"]), skipping).lost
    assert not after(result(2, registered=["written"], follow_ups=reached), skipping).lost
    assert not after(result(2, registered=["other"]), skipping).lost
    assert not after(result(0, registered=["written"], follow_ups=[MIGRATE])).lost


def test_a_damaged_memory_counts_as_an_interrupted_try(tmp_path):
    (tmp_path / unfinished.FILE).write_text("")
    assert unfinished.Unfinished.read(tmp_path).was_interrupted
