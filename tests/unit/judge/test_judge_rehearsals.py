# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A rehearsal counts only if it came to its end, and only its failed items fail the run."""

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.rules import rehearsals
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.rehearsal import (
    Item,
    Rehearsal,
    Status,
)
from ansible_collections.foundation.testbed.tests.support.small_run import by_rule, plan

PLAN = plan(faults=[{"targets": ["n1"], "rehearsal": {"kind": "jobs"}}])


def judged(rehearsal):
    return by_rule(rehearsals, PLAN, run={"start_wall_ns": 10**18}, rehearsal=rehearsal)


@pytest.mark.parametrize(
    ("rehearsal", "is_proved"),
    [
        (Rehearsal(fault="f", from_s=15, to_s=20), True),
        (None, False),
        (Rehearsal(fault="another", from_s=15, to_s=20), False),
        (Rehearsal(fault="f", from_s=15), False),
        (Rehearsal(fault="f", from_s=15, to_s=20, problem="The host did not answer."), False),
    ],
    ids=["whole", "never started", "of another fault", "killed", "with a problem"],
)
def test_only_a_whole_rehearsal_proves_its_fault(rehearsal, is_proved):
    (fault,) = judged(rehearsal).faults
    assert fault.proved == is_proved
    assert bool(fault.reason) != is_proved


def test_a_failed_item_fails_the_run_and_all_others_are_shown():
    items = [
        Item(name=status, status=status, sentence=status, hosts=["n1"], kind="job", periods_s=[(16, 17)])
        for status in Status
    ]
    failure, undecided, *notes = judged(Rehearsal(fault="f", from_s=15, to_s=20, items=items)).judged
    assert (failure.verdict, failure.summary, failure.at_s) == ("fail", "failed", 16)
    assert (list(failure.nodes), list(failure.kinds)) == (["n1"], ["job"])
    assert (undecided.verdict, undecided.summary) == ("unknown", "undecided")
    assert {note.summary: note.verdict for note in notes} == dict.fromkeys(
        ["passed", "not checked", "listed"], "pass"
    )
