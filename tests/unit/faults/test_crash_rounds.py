# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Which points a series arms, and in which order it goes through the phases of a server."""

from __future__ import annotations

from ansible_collections.foundation.testbed.plugins.module_utils.tracing.hits import (
    LOAD,
    MAX_OCCURRENCE,
    START,
    Hit,
)
from ansible_collections.foundation.testbed.plugins.module_utils.tracing.points import (
    ArmedPoints,
    Points,
    point_name,
)
from ansible_collections.foundation.testbed.plugins.module_utils.tracing.rounds import (
    MAX_HITS_IN_A_ROW,
    Rounds,
)
from hypothesis import given
from hypothesis import strategies as st

COMPACT = "action compact"
CALL = st.tuples(
    st.sampled_from(["create", "write", "sync", "unlink"]),
    st.sampled_from([["1"], ["2"], ["db"]]),
    st.booleans(),
)
CREATE = ("create", ["log"])
UNLINK = ("unlink", ["db"])


def place_of_hit(points, calls):
    return next((place for place, call in enumerate(calls) if points.count(*call)), None)


def trace(rounds, calls, led=False, phase=""):
    """Let a server make some calls in the next phase, and return the place of the one that is hit."""
    phase = phase or rounds.phase
    points = ArmedPoints(rounds.armed(phase, led))
    place = place_of_hit(points, calls)
    rounds.see(phase, led, points.counts)
    rounds.record(phase, Hit(phase, *points.chosen, led) if points.chosen else None)
    return place


@given(st.lists(CALL, max_size=12))
def test_a_series_hits_every_point_and_no_call_twice_and_a_single_point_finds_each_hit_again(calls):
    rounds = Rounds()
    places = [place for _ in range(15) if (place := trace(rounds, calls)) is not None]
    assert len(set(places)) == len(places)
    assert {hit.first for hit in rounds.hits} == rounds.seen
    for hit, place in zip(rounds.hits, places, strict=True):
        assert place_of_hit(Points(hit.point, hit.occurrence), calls) == place
        assert trace(Rounds(only=[str(hit)]), calls) == place
    again = Rounds(skip=map(str, rounds.hits))
    assert [trace(again, calls), trace(again, calls)] == [None, None]


@given(
    st.sampled_from([LOAD, COMPACT]), st.text("ab1 #:é.", min_size=1), st.integers(1, 10**6), st.booleans()
)
def test_a_hit_is_read_as_it_is_written(phase, file, occurrence, led):
    hit = Hit(phase, point_name("write", [file], "sync"), occurrence, led)
    assert Hit.parse(str(hit)) == hit


def test_an_action_is_repeated_after_a_hit_and_first_spared_the_points_of_the_load():
    rounds = Rounds(["compact"])
    for calls in ([CREATE], [CREATE], [CREATE, UNLINK]):
        trace(rounds, calls)
    assert list(map(str, rounds.hits)) == ["load: create log", "action compact: unlink db"]
    assert rounds.phase == COMPACT


def test_a_point_that_was_tried_on_a_follower_is_still_armed_on_the_leader():
    skip = [f"load: create log #{MAX_OCCURRENCE}"]
    assert trace(Rounds(skip=skip), [CREATE]) is None
    assert trace(Rounds(skip=skip), [CREATE], led=True) == 0


def test_only_the_given_calls_are_armed_in_any_round():
    rounds = Rounds(skip=["load: create log after create"], calls=["unlink"])
    assert [trace(rounds, [CREATE, CREATE, CREATE, UNLINK]) for _ in range(3)] == [3, None, None]


def test_endless_points_under_load_do_not_keep_an_action_waiting():
    rounds = Rounds(["compact"])
    for length in range(MAX_HITS_IN_A_ROW):
        trace(rounds, [("create", ["x" + "y" * length])])
    assert rounds.phase == COMPACT


def test_a_server_without_points_under_load_is_started_once():
    rounds = Rounds()
    trace(rounds, [])
    assert rounds.needs_start
    rounds.record(START, None)
    assert not rounds.needs_start


def test_the_start_takes_turns_with_the_other_phases_but_a_repair_is_hit_at_once():
    rounds = Rounds(["compact"])
    start = [("create", [name]) for name in ("lock", "pid", "socket")]
    assert [trace(rounds, start, phase=START) for _ in range(3)] == [0, None, 1]
    assert trace(rounds, [*start, ("truncate", ["log"])], phase=START) == 3


def test_a_write_under_load_whose_previous_call_was_missed_waits_for_the_second_round():
    rounds = Rounds()
    assert [trace(rounds, [("write", ["log"])] * 2) for _ in range(3)] == [1, None, 0]
