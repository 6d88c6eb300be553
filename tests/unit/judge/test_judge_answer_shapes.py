# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Answers that change under a fault may be error pages, so their outages are not known without `contains`."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.checks.answer_shapes import AnswerShapes
from ansible_collections.foundation.testbed.plugins.module_utils.checks.http_answer import HttpAnswer
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.evidence import RunEvidence
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.rules import answer_shapes
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import Doubt
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan_criteria import (
    LONGEST_OUTAGE,
    PlannedCriterion,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import RunRecords
from ansible_collections.foundation.testbed.tests.support.applications import application, plan_for
from hypothesis import given
from hypothesis import strategies as st

pytestmark = pytest.mark.usefixtures("project")
CELL = {"is_cell": True}


def judged(usual_size, later, run=None, has_criterion=False, **keys):
    plan = plan_for(application(load={"url": "http://app/", **keys}))
    if has_criterion:
        plan.criteria.append(PlannedCriterion.model_construct(name=LONGEST_OUTAGE, query=None))
    usual = {"type": "text/html", "size": usual_size, "first_s": 0.1, "count": 9}
    report = {"generator": "observer1-0", "shapes": [usual, {**usual, "first_s": 4.5, **later}]}
    records = RunRecords(plan, run=run or {}, load=[report])
    return list(answer_shapes.judge(RunEvidence(plan, records)))


@pytest.mark.parametrize("later", [{"size": 634}, {"size": 9000}, {"type": "text/plain"}])
@pytest.mark.parametrize("needs_outages", [{"run": CELL}, {"has_criterion": True}])
def test_changed_answers_leave_a_cell_or_a_judged_outage_undecided_and_name_the_line(later, needs_outages):
    (judgement,) = judged(5612, later, **needs_outages)
    assert (judgement.verdict, judgement.doubt) == ("unknown", Doubt.CHANGED_ANSWERS)
    assert "Add `contains: TEXT` to the load" in judgement.summary


def test_a_run_that_judges_no_outage_and_a_load_with_a_text_get_only_a_note():
    (plain,) = judged(5612, {"size": 634})
    (with_text,) = judged(5612, {"size": 634}, run=CELL, contains="cart")
    for judgement in (plain, with_text):
        assert judgement.is_note
        assert "634 bytes of text/html instead of 5,612" in judgement.summary


@pytest.mark.parametrize(("usual_size", "size"), [(2, 4), (4, 2), (1000, 1100), (27, 33)])
def test_a_counter_or_a_slightly_longer_page_is_no_change(usual_size, size):
    assert judged(usual_size, {"size": size}, run=CELL) == []


def test_a_short_answer_that_becomes_a_sentence_is_a_change():
    assert judged(2, {"size": len("database is down")}, run=CELL)


def odd_sizes(sizes):
    """Return the sizes that count as changed, if one answer comes each second and a fault after three."""
    shapes = AnswerShapes()
    for at_s, size in enumerate(sizes):
        answer = HttpAnswer("GET")
        answer.size = size
        shapes.add(answer, at_s)
    _usual, odd = answer_shapes.split_shapes([answer_shapes.Shape(**one) for one in shapes.entries], 3)
    return [shape.size for shape in odd]


@given(st.integers(200, 10**5), st.integers(0, 20), st.integers(3, 200))
def test_a_page_that_grows_steadily_is_no_change_but_a_short_page_among_those_is(first, step, place):
    sizes = [first + step * number for number in range(200)]
    assert odd_sizes(sizes) == []
    assert odd_sizes([*sizes[:place], first // 2, *sizes[place:]]) == [first // 2]
