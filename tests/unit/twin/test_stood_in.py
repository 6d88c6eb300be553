# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`up` and every verdict list what a twin has stood in for."""

from __future__ import annotations

import json

from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import read_run
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.stood_in import (
    MAX_ENTRIES_OF_KIND,
    StoodIn,
    add_stood_in,
    checked_stood_in,
    describe_stood_in,
    forget_stood_in,
    read_stood_in,
    stood_in_lines,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.summary import verdict_table
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.outcome_verdict import outcome_of
from ansible_collections.foundation.testbed.tests.support.small_run import judge
from ansible_collections.foundation.testbed.tests.support.synthetic_run import Shape, write_run
from hypothesis import given
from hypothesis import strategies as st

ENTRIES = [
    StoodIn(kind="certificates"),
    StoodIn(kind="notifications", name="hooks.slack.com"),
    StoodIn(kind="notifications", name="hooks.slack.com", caller="web1", task="Tell the team"),
    StoodIn(kind="notifications", name="hooks.slack.com", caller="web2", task="Tell the team"),
    StoodIn(kind="secrets", name="db/password"),
]


def test_up_has_one_line_for_each_kind_and_names_each_entry_once(tmp_path):
    add_stood_in(tmp_path, reversed(ENTRIES[3:]))
    add_stood_in(tmp_path, ENTRIES)
    assert stood_in_lines(tmp_path) == [
        "stand-in  Certificates: none during the deployment.",
        "stand-in  Notifications: hooks.slack.com (from web2 and web1 in the task 'Tell the team').",
        "stand-in  Secrets: db/password.",
    ]


def test_a_lab_without_stand_ins_has_no_line_and_no_file(tmp_path):
    add_stood_in(tmp_path, ENTRIES)
    forget_stood_in(tmp_path, lambda _entry: True)
    assert stood_in_lines(tmp_path) == list(tmp_path.iterdir()) == []


def test_a_flood_of_one_kind_leaves_room_for_the_others(tmp_path):
    add_stood_in(tmp_path, (StoodIn(kind="certificates", name=f"{number}.test") for number in range(2000)))
    add_stood_in(tmp_path, ENTRIES[-1:])
    assert read_stood_in(tmp_path)[MAX_ENTRIES_OF_KIND:] == ENTRIES[-1:]


@given(st.text(), st.text(), st.text())
def test_whatever_hosts_have_sent_becomes_one_printable_line(name, caller, task):
    assert describe_stood_in(
        [StoodIn(kind="notifications", name=name, caller=caller, task=task)]
    ).isprintable()


def test_a_damaged_list_has_no_entries():
    assert checked_stood_in(None) == checked_stood_in([{"kind": 1}]) == []


def test_the_list_is_a_note_of_a_run_and_a_remark_of_an_episode_but_changes_no_verdict(tmp_path):
    folder = write_run(tmp_path / "run", Shape(rate_per_s=50.0))
    before = judge(folder)
    state = json.loads((folder / "run.json").read_text())
    state["stood_in"] = [entry.model_dump() for entry in ENTRIES]
    (folder / "run.json").write_text(json.dumps(state))
    results = judge(folder)
    assert results.verdict == before.verdict
    assert results.notes == [describe_stood_in(ENTRIES), *before.notes]
    assert "note    The twin has stand-ins for certificates, notifications and secrets." in verdict_table(
        results
    )
    assert results.notes[0] in outcome_of(results, read_run(folder)).remarks.values()
