# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A kind of failure is a record. Its key and its name in files never change, and its title is a sentence."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.records import judgement
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.anomaly_kinds import KINDS
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.kind import Kind, Source
from hypothesis import given
from hypothesis import strategies as st

OF_THE_JUDGE = [value for name, value in vars(judgement).items() if name.isupper() and isinstance(value, str)]
WORDS = st.text("abc of:-", min_size=1, max_size=12).map(lambda text: " ".join(text.split())).filter(bool)


@pytest.mark.parametrize(
    ("key", "kind", "slug"),
    [
        ("not whole", Kind("not whole"), "not-whole"),
        ("lost", Kind("lost"), "data-loss"),
        ("G2 of append", Kind("G2", workload="append"), "write-skew-of-append"),
        ("check: sum of all orders", Kind("sum of all orders", Source.CHECK), "sum-of-all-orders"),
        ("log error out of memory", Kind("out of memory", Source.LOG), "log-error-out-of-memory"),
    ],
)
def test_a_released_key_has_its_fields_and_keeps_its_name_in_files(key, kind, slug):
    assert (Kind.read(key), kind.key, kind.slug) == (kind, key, slug)


@given(
    st.builds(Kind, WORDS, st.sampled_from([Source.CHECK, Source.LOG]), st.just(""))
    | st.builds(Kind, st.sampled_from([*KINDS, *OF_THE_JUDGE]), st.just(Source.JUDGE), st.just("") | WORDS)
)
def test_every_kind_is_read_back_from_its_key(kind):
    assert Kind.read(kind.key) == kind


@pytest.mark.parametrize("name", OF_THE_JUDGE)
def test_every_failure_that_a_rule_names_has_a_sentence_of_its_own(name):
    title = Kind(name).title
    assert title[0].isupper() and " " in title
    assert not title.startswith("The history shows")
