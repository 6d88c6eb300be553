# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""EDN from anywhere is read as it was written, or refused with its line."""

from __future__ import annotations

from itertools import accumulate

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.histories.edn import (
    MAX_DEPTH,
    LineError,
    Literal,
    comparable,
    read_values,
    write,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.histories.edn_events import edn_events
from ansible_collections.foundation.testbed.plugins.plugin_utils.histories.event import event_of
from ansible_collections.foundation.testbed.tests.support.json_values import JSON
from hypothesis import given
from hypothesis import strategies as st

# The characters that mean something in EDN.
EDN_TEXT = st.text(st.sampled_from('[](){}"\\#^_:;, \n\tau01.-+MNe'), max_size=40)


@given(JSON)
def test_what_is_written_is_read_again(value: object) -> None:
    text = write(value)
    assert "\n" not in text
    assert repr(read_values(text)) == repr([value])


@given(EDN_TEXT)
def test_any_text_is_read_or_refused(text: str) -> None:
    try:
        read_values(text)
        list(edn_events(text))
    except ValueError:
        pass


@pytest.mark.parametrize(
    ("text", "value"),
    [
        ("#jepsen.history.Op{:index 0, :f :read}", {"index": 0, "f": "read"}),
        ('#"a\\d"', "a\\d"),
        ("#{1 2N} ; a comment", [1, 2]),
        ('(1.5M -2e3 "a\\n\\u00e9" \\b nil)', [1.5, -2000.0, "a\né", "b", None]),
        ("{[1 :a] 2, #_ hidden :b ^{:m 1} x}", {Literal("[1 :a]"): 2, "b": "x"}),
    ],
)
def test_the_types_of_clojure_have_a_counterpart(text: str, value: object) -> None:
    assert read_values(text) == [value]


@pytest.mark.parametrize(
    ("text", "line", "problem"),
    [
        ("{:a 1}\n{:b 2\n{:c 3}", 2, "unexpected end"),
        ("{:a 1}\n{:a 1}}\n", 2, "unexpected }"),
        ('[{:a 1}\n {:b "2}]', 2, "a string has no end"),
        ('{:a "\\q"}', 1, "invalid escape"),
        ("[{:a 1}]\n[2]", 2, "more after the closing ]"),
        ("\n{:a}", 2, "a key without a value"),
        ("[" * (MAX_DEPTH + 3), 1, "nested deeper"),
        ("#a " * (MAX_DEPTH + 3), 1, "nested deeper"),
        ("9" * 5000, 1, "digits"),
    ],
)
def test_an_error_has_the_line_of_its_value(text: str, line: int, problem: str) -> None:
    with pytest.raises(LineError, match=problem) as caught:
        list(edn_events(text.replace("{:a 1}", "{:type :ok}")))
    assert caught.value.line == line


ATOMS = st.sampled_from(
    [
        "0",
        "7",
        "-3",
        "007",
        "1.5",
        "2N",
        "nil",
        "nil1",
        "true",
        ":r",
        ":w",
        ":append",
        ":a-b",
        '"]"',
        '"a\\"b"',
        "x",
    ]
)
BRACKETS = st.sampled_from(["[%s]", "[%s]", "#{%s}", "(%s)", "{:k [%s]}", "[ %s]"])
SPACES = st.sampled_from([" ", " ", ", ", "  ", "\n"])
VALUES = st.sampled_from(
    ["[[:r 1 nil] [:append 2 3]]", "[[:r 1 [2 3]][:w 1 2]]", "[1 #{2 3}]", "[1 [2 nil]]"]
) | st.recursive(
    ATOMS,
    lambda inner: st.builds(
        lambda form, space, items: form % space.join(items), BRACKETS, SPACES, st.lists(inner, max_size=3)
    ),
    max_leaves=6,
)
FIELDS = st.fixed_dictionaries(
    {":type": st.sampled_from([":invoke", ":ok", ":OK"])},
    optional={
        **dict.fromkeys([":f", ":process", ":key", ":node", ":final?", ":other"], ATOMS),
        ":value": VALUES, ":error": VALUES, ":time": st.sampled_from(["5", "-1", "1.5"]),
    },
)  # fmt: skip


@given(st.lists(FIELDS.flatmap(lambda fields: st.permutations(list(fields.items()))), max_size=5), SPACES)
def test_the_fast_reader_agrees_with_the_general_one(events: list[list[tuple[str, str]]], space: str) -> None:
    maps = ["{:type :ok}", *("{" + space.join(map(" ".join, fields)) + "}" for fields in events)]
    lines = accumulate((1 + one.count("\n") for one in maps), initial=1)
    expected = [event_of(line, *read_values(one)) for line, one in zip(lines, maps, strict=False)]
    assert write(list(edn_events("\n".join(maps)))) == write(expected)


@pytest.mark.parametrize(
    ("one", "other", "equal"),
    [
        ("1", "true", False), ("1", "1.0", False), ("0", "false", False), (":a", '"a"', False),
        ('"true"', "true", False), ("[1]", "[true]", False), ("[1 2]", "[2 1]", False),
        ("[1]", "#{1}", False),
        ("[1 2]", "(1 2)", True), ("#{1 2}", "#{2 1}", True),
        ("{:a 1 :b 2}", "{:b 2 :a 1}", True), ("1", "1N", True),
    ],
)  # fmt: skip
def test_values_are_equal_as_in_clojure(one: str, other: str, equal: bool) -> None:
    first, second = map(comparable, read_values(f"{one} {other}"))
    assert (first == second, second == first, first != second) == (equal, equal, not equal)
    assert len({first, second}) == 2 - equal
