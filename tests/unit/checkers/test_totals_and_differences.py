# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A failure says how many acknowledged writes were lost, and where the nodes differ most."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.difference import difference
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.totals import total_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.workloads.counter import (
    check_counter,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.workloads.set import (
    check_eventual_set,
    check_set,
)
from ansible_collections.foundation.testbed.tests.support.tiny_histories import history

OUTCOMES = {1: "ok", 2: "ok", 3: "info", 4: "info"}


@pytest.mark.parametrize(
    ("left", "total"),
    [
        ([1], "1 of 2 acknowledged writes was lost, and 2 more that had only been read"),
        ([1, 2], "0 of 2 acknowledged writes were lost, but 2 that had been read were"),
        ([3, 4], "2 of 2 acknowledged writes were lost"),
    ],
)
def test_lost_elements_that_had_only_been_read_are_counted_apart(left, total):
    adds = [("add", element, 0, 1, outcome) for element, outcome in OUTCOMES.items()]
    reads = [("elements", list(OUTCOMES), 2, 3), ("elements", left, 4, 5)]
    assert total_of(check_set(history(*adds, *reads))) == total


def test_lost_increments_that_had_only_been_read_are_counted_apart():
    increments = [("increment", None, 0, 1, outcome) for outcome in OUTCOMES.values()]
    check = check_counter(history(*increments, ("count", 4, 2, 3), ("count", 1, 4, 5)))
    assert total_of(check) == "1 of 2 acknowledged increments was lost, and 2 more that had only been read"


def diverged(key, at_s, *held):
    reads = history(*(("elements", elements, at_s, at_s + 1) for elements in held))
    adds = history(*(("add", element, 0, 1) for element in set().union(*held)))
    overdue = [replace(read, client=read.node, phase="overdue") for read in reads]
    return [replace(operation, key=key) for operation in (*adds, *overdue)]


def test_the_example_of_diverged_nodes_is_the_worst_key_with_what_differs():
    slightly = diverged("r0-1", 5, [1], [1], [])
    badly = diverged("r0-2", 9, [1, 9], [1, 2, 3, 4, 5, 6], [1, 2, 3, 4, 5, 6])
    assert check_eventual_set(slightly + badly).reason.startswith(
        "key r0-2: the nodes still differed at 10.000 s: "
        "compared with n2 and n3, n1 lacked 5 of 6 elements (2, 3, 4, …) and had 1 more (9)"
    )


@pytest.mark.parametrize(
    ("value", "expected", "size", "words"),
    [
        (3, 7, 4, "had 3 instead of 7"),
        (None, 7, 1, "had nothing instead of 7"),
        ([2, 1], [1, 2], 0, "had the elements in another order"),
        ({"a": 1, "b": 9}, {"a": 2, "b": 5}, 5, "had 9 instead of 5 in b"),
        ([["r", "x", [1]]], [["r", "x", [1, 2]]], 1, "lacked 1 of 2 elements (2) in x"),
    ],
)
def test_a_difference_has_a_size_and_names_the_part_that_differs_most(value, expected, size, words):
    assert difference(value, expected) == (size, words)
