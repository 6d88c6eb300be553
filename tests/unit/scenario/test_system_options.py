# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Options of a system: valid ones become variables of its role, all others give one clear line."""

from __future__ import annotations

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.system_options import (
    Option,
    role_variables,
    wrong_options,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.systems import (
    all_systems,
    read_system,
)
from hypothesis import given
from hypothesis import strategies as st
from pydantic import ValidationError

ETCD = read_system("etcd").options
ANYTHING = st.integers() | st.text() | st.floats() | st.none() | st.sampled_from(["200ms", "5s", 1000])


def test_options_become_variables_of_the_role():
    answer = {"heartbeat_interval": "500ms", "election_timeout": "5s", "snapshot_count": 1000}
    assert list(wrong_options(answer, ETCD)) == []
    assert role_variables(answer, ETCD) == {
        "etcd_heartbeat_interval_ms": 500,
        "etcd_election_timeout_ms": 5000,
        "etcd_snapshot_count": 1000,
    }


@pytest.mark.parametrize(
    ("options", "name", "answer"),
    [
        ({"election_timout": "5s"}, "election_timout", "did you mean 'election_timeout'?"),
        ({"election_timeout": "5 weeks"}, "election_timeout", "given '5 weeks'; allowed: a positive number"),
        ({"election_timeout": "51s"}, "election_timeout", "given '51s'; allowed: from 50 ms to 50000 ms"),
        ({"snapshot_count": 1.5}, "snapshot_count", "given 1.5"),
        (
            {"heartbeat_interval": "300ms"},
            "election_timeout",
            "given 1000 ms together with heartbeat_interval of 300 ms; allowed: at least 5 times that",
        ),
    ],
)
def test_a_wrong_option_is_one_line(options, name, answer):
    (mistake,) = wrong_options(options, ETCD)
    assert mistake.key == name and answer in str(mistake)


@given(st.dictionaries(st.sampled_from([*ETCD, "other"]), ANYTHING))
def test_whatever_is_given_is_wrong_or_within_bounds(options):
    wrong = {mistake.key for mistake in wrong_options(options, ETCD)}
    answer = role_variables(options, ETCD)
    for name in set(options) - wrong:
        assert ETCD[name].minimum <= answer[ETCD[name].variable] <= ETCD[name].maximum


@pytest.mark.parametrize("system", [name for name in all_systems() if read_system(name).options])
def test_the_default_of_an_option_is_the_roles_own(system):
    """If one option limits another, an option that is not set counts with the role's own default."""
    defaults = {}
    for role in ("etcd", system):  # a system that runs on etcd may offer etcd's timers
        defaults |= yaml.safe_load((all_systems()[role] / "defaults/main.yml").read_text(encoding="utf-8"))
    for option in read_system(system).options.values():
        allowed = {"word": option.words, "words": [[]]}.get(option.type, [option.default])
        assert defaults[option.variable] in allowed


FAULTY = {
    "faulty": Option(about="bugs", variable="x_faulty", type="words", words=["stale", "twice"]),
}


@pytest.mark.parametrize(
    ("message", "expected"),
    [("stale", ["stale"]), ("twice, stale", ["stale", "twice"]), ("stale,stale", ["stale"])],
)
def test_words_become_a_list(message, expected):
    assert list(wrong_options({"faulty": message}, FAULTY)) == []
    assert role_variables({"faulty": message}, FAULTY) == {"x_faulty": expected}


@pytest.mark.parametrize("answer", ["late", "stale twice", "", ",", 1, True])
def test_an_unknown_word_is_one_line(answer):
    (mistake,) = wrong_options({"faulty": answer}, FAULTY)
    assert mistake.key == "faulty" and "allowed: stale, twice" in str(mistake)
    assert role_variables({"faulty": answer}, FAULTY) == {}


@pytest.mark.parametrize(
    "wrong",
    [
        {"type": "words"},
        {"type": "words", "words": ["a"], "default": 1},
        {"type": "number", "default": 1, "minimum": 0},
        {"type": "number", "default": 1, "minimum": 0, "maximum": 2, "words": ["a"]},
    ],
)
def test_an_option_says_what_belongs_to_its_type(wrong):
    with pytest.raises(ValidationError):
        Option(about="x", variable="x", **wrong)
