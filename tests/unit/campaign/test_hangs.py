# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A hang is repeated alone, and prevents a pass until it is confirmed or explained."""

from __future__ import annotations

import json
from pathlib import Path
from unittest.mock import MagicMock

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign import publish, resuming, words
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.beginning import new_summary
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.merging import merge
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.search import Search
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.summary import Summary
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.campaign import Campaign
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.outcome import (
    NO_ANSWER,
    STARVED,
    UNHEALTHY,
    Outcome,
)
from ansible_collections.foundation.testbed.tests.support.simulated_campaign import (
    simulate,
    space_of,
    summary_of,
)
from ansible_collections.foundation.testbed.tests.support.stored_campaigns import SimulatedLabs
from hypothesis import given, settings
from hypothesis import strategies as st

SPACE = space_of(search={"max_faults": 2, "faults": ["isolate", "kill"]})
PASS, BROKEN = Outcome(), Outcome(void=UNHEALTHY, reason="Why.")
QUIET = Outcome(failures={NO_ANSWER: "Hung."}, void=NO_ANSWER, reason="<script>Unread.", busy=0.3)
BUSY, FULL = QUIET.model_copy(update={"busy": 0.9}), Outcome(void=STARVED, reason="Unread.", busy=1.0)


def system_that(*outcomes, at=1):
    """Return a system with these outcomes from an episode on; all others pass."""
    by_number = dict(enumerate(outcomes, at))
    return lambda episode: by_number.get(episode.number, PASS)


def search(folder, system, episodes, shard=(1, 1)):
    folder.mkdir(parents=True, exist_ok=True)
    labs = SimulatedLabs(system, episodes, folder / "episode")
    Search(SPACE, new_summary(SPACE, shard, None, ""), folder, MagicMock()).run(labs, bool)
    return Summary.read(folder)


@pytest.mark.parametrize(
    ("outcomes", "verdict", "repeats"),
    [
        ([FULL], "pass", 3),
        ([BUSY], "pass", 3),
        ([BUSY, BROKEN, Outcome(void="unproved fault")], "pass", 5),
        ([QUIET], "unknown", 10),
        ([FULL, PASS, BUSY], "unknown", 10),
        ([FULL] * 5, "unknown", 4),
        ([FULL, *[BROKEN] * 4], "unknown", 4),
        ([FULL, QUIET, PASS, BUSY], "fail", 3),
        ([QUIET] * 3, "fail", 2),
    ],
)
def test_only_a_busy_machine_explains_a_hang_and_only_two_more_confirm_it(outcomes, verdict, repeats):
    campaign = Campaign(SPACE)
    first, *later = simulate(campaign, system_that(*outcomes), 35, labs=1)
    repeated = [(each.plan, each.seed) for each in later if each.trial.purpose == "repeat"]
    assert (summary_of(campaign).verdict, repeated) == (verdict, [(first.plan, first.seed)] * repeats)


def test_a_hang_at_the_end_of_the_budget_is_unknown_and_keeps_its_records(tmp_path):
    summary = search(tmp_path, system_that(QUIET, QUIET, at=25), 26)
    (hang,) = summary.hangs
    assert summary.status == 11 and (tmp_path / "records" / hang.records / "scenario.yml").exists()
    assert "Repeats: 1 hung." in words.terminal_text(summary, "f")
    assert "--resume" in publish.markdown(summary, "f") and "<script" not in publish.page(summary, tmp_path)


def test_a_resumed_search_confirms_an_open_hang(tmp_path):
    search(tmp_path, system_that(QUIET, QUIET), 2)
    summary = search(tmp_path, lambda _episode: QUIET, 1)
    (finding,) = summary.findings
    assert (finding.name, summary.hangs) == ("no-answer", [])
    assert (tmp_path / "records" / finding.records).exists()


def test_a_pass_states_its_explained_hangs_and_drops_their_records(tmp_path):
    summary = search(tmp_path, system_that(FULL), 25)
    assert summary.status == 0 and "1 episode hung on a busy machine" in words.terminal_text(summary, "f")
    assert not list(tmp_path.glob("records/hang-*"))


def test_another_release_keeps_an_open_hang(tmp_path):
    earlier = search(tmp_path, system_that(QUIET), 1).model_copy(update={"version": "0.0.1"})
    summary = resuming.resumed(new_summary(SPACE, (1, 1), None, ""), earlier, 900, 1)
    Search(SPACE, summary, tmp_path, MagicMock()).run(SimulatedLabs(system_that(), 25, tmp_path / "e"), bool)
    assert summary.status == 11 and (tmp_path / "records" / summary.hangs[0].records).exists()


def test_a_merge_keeps_the_hang_of_one_shard_with_its_records(tmp_path):
    search(tmp_path / "shards/1", system_that(), 25, (1, 2))
    (hang,) = search(tmp_path / "shards/2", system_that(FULL, at=5), 5, (2, 2)).hangs
    result = merge([str(tmp_path / "shards")], tmp_path / "runs", tmp_path / "findings", print)
    assert (
        result["testbed_exit"] == 11 and (Path(result["report"]).parent / "records" / hang.records).exists()
    )


def test_the_records_of_a_hang_cannot_be_outside_its_shard(tmp_path):
    search(tmp_path, system_that(FULL), 1)
    data = json.loads((tmp_path / "campaign.json").read_text())
    data["hangs"][0]["records"] = "../../outside"
    (tmp_path / "campaign.json").write_text(json.dumps(data))
    with pytest.raises(Exception, match=r"hangs\[0\]\.records"):
        Summary.read(tmp_path)


@settings(max_examples=15, derandomize=True, deadline=None)
@given(
    st.lists(st.sampled_from([PASS, PASS, PASS, QUIET, BUSY, FULL, BROKEN]), max_size=12), st.integers(1, 3)
)
def test_a_pass_has_no_hang_on_a_quiet_machine_and_a_replay_ends_in_the_same_state(outcomes, labs):
    campaign, replayed = Campaign(SPACE), Campaign(SPACE)
    for episode in simulate(campaign, system_that(*outcomes), 40, labs):
        replayed.record(episode)
    assert replayed.hangs == campaign.hangs and list(replayed.findings) == list(campaign.findings)
    assert summary_of(campaign).verdict != "pass" or QUIET not in outcomes
