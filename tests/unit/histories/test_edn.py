# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""EDN from anywhere is read as it was written, or refused with its line."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.histories.edn import (
    MAX_DEPTH,
    LineError,
    Literal,
    read_values,
    write,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.histories.events import edn_events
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
        ("{:a 1}\n{:b 2}}\n", 2, "unexpected }"),
        ('[{:a 1}\n {:b "2}]', 2, "a string has no end"),
        ('{:a "\\q"}', 1, "invalid escape"),
        ("[1]\n[2]", 2, "more after the closing ]"),
        ("\n{:a}", 2, "a key without a value"),
        ("[" * (MAX_DEPTH + 3), 1, "nested deeper"),
        ("#a " * (MAX_DEPTH + 3), 1, "nested deeper"),
        ("9" * 5000, 1, "digits"),
    ],
)
def test_an_error_has_the_line_of_its_value(text: str, line: int, problem: str) -> None:
    with pytest.raises(LineError, match=problem) as caught:
        list(edn_events(text))
    assert caught.value.line == line
