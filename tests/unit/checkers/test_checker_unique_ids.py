# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The checker of unique ids finds every id that was returned twice."""

from __future__ import annotations

from dataclasses import replace

from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.workloads.unique_ids import (
    check_unique_ids,
)
from ansible_collections.foundation.testbed.tests.support.tiny_histories import history


def test_names_the_id_and_who_got_it() -> None:
    result = check_unique_ids(history(("new_id", 5, 0, 1), ("new_id", "a", 0, 1), ("new_id", 5, 2, 3)))
    assert (result.name, result.verdict) == ("unique-ids", "fail")
    assert (
        result.reason == "key r0-1: n1 got the id 5 at 1.000 s, and n3 got it again at 3.000 s (1 duplicate)"
    )


def test_sources_are_independent_and_without_an_id_undecided() -> None:
    one, other = history(("new_id", 5, 0, 1), ("new_id", 5, 2, 3))
    assert check_unique_ids([one, replace(other, key="r0-2")]).verdict == "pass"
    assert check_unique_ids([replace(one, outcome="info", value=None)]).verdict == "unknown"
