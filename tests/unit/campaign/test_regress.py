# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A finding is run often enough, and is never just called fixed."""

from __future__ import annotations

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign import (
    regress,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.outcome import (
    Outcome,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import (
    InputError,
)
from ansible_collections.foundation.testbed.tests.support.simulated_campaign import (
    SCENARIO,
    cluster_of,
)


@pytest.fixture
def choose(tmp_path):
    def chosen(miss="1%", **keys):
        finding = {"duration": "3s", "finding": {"kind": "lost", "failed": 17, "runs": 20}}
        (tmp_path / "f.yml").write_text(yaml.safe_dump(SCENARIO | finding | keys))
        return regress.choose([], tmp_path, cluster_of(3), miss)[0][0]

    return chosen


def test_the_runs_follow_from_the_lower_bound_and_the_chance_of_a_miss(choose):
    assert [choose(miss).runs for miss in ("1%", "0.01", "0.01 %")] == [5, 5, 10]


def test_void_runs_do_not_count_and_their_causes_are_named(choose):
    regression = choose()
    for outcome in [Outcome()] * 4 + [Outcome(void="unproved fault")]:
        regression.record(outcome)
    assert regression.is_open and regression.verdict == "unknown"
    regression.record(Outcome())
    assert regression.words == (
        "not seen in 5 runs, with a chance of 0.78 % of missing it; 1 more were void (1 unproved fault)"
    )


@pytest.mark.parametrize(("kind", "start"), [("lost", "seen again"), ("stale", "stale reads instead")])
def test_any_failure_fails_it_and_is_named(choose, kind, start):
    regression = choose()
    regression.record(Outcome(failures={kind: "Bad."}))
    assert (regression.verdict, regression.words) == ("fail", f"{start} in run 1: Bad.")


@pytest.mark.parametrize(
    ("keys", "message"),
    [
        ({"miss": "5"}, "miss: given '5'"),
        ({"finding": None}, "finding: is required but missing"),
        ({"finding": {"kind": "lost", "failed": 3, "runs": 2}}, "finding.failed: given 3"),
        ({"system": "other"}, "has no finding for etcd"),
    ],
)
def test_nothing_to_run_is_an_error_and_no_pass(choose, keys, message):
    with pytest.raises(InputError, match=message):
        choose(**keys)


def test_a_system_that_keeps_hanging_fails_it(choose):
    regression = choose()
    for outcome in [Outcome(), Outcome(failures={"no answer": "Hung."}, void="no answer")] * 3:
        regression.record(outcome)
    assert regression.verdict == "fail"
