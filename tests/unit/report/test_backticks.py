# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Parts of a sentence in backticks are shown as code. No text of a user or a node becomes other markup."""

from __future__ import annotations

import html
import re

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.kind import Kind
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import RunRecords
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.markdown import summary, with_code
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.page import (
    AboutFinding,
    environment,
    render,
)
from ansible_collections.foundation.testbed.tests.support.small_run import results
from hypothesis import example, given, seed, settings
from hypothesis import strategies as st
from markdown_it import MarkdownIt

PIECES = [
    *"```` \n\\*_~#>-+=!&|<[]()\"'a1.",
    "``", "```", "`a`", "**", "~~", "&amp;", "&#96;", "1. ", "<b>", "</code>", "<!--",
    "<img src=x onerror=y>", "[a](http://b.c)", "![a](b)", "<http://b.c>", "[a]: b",
]  # fmt: skip
TEXTS = st.lists(st.sampled_from(PIECES), min_size=1, max_size=20).map("".join).filter(str.strip)
MARKDOWN = MarkdownIt("commonmark").enable(["strikethrough", "table"])
AS_HTML = environment().from_string("{{ text | code }}")


def as_written(page):
    """Return the text of some HTML, with backticks around its code. It must have no other element."""
    text = re.sub("<code>([^<]*)</code>", r"`\1`", page)
    assert "<" not in text
    return html.unescape(text)


@seed(1)
@settings(max_examples=300)
@given(TEXTS)
@example("`<script>` `</code><b>`")
def test_any_text_stays_text_on_a_page(text):
    assert as_written(AS_HTML.render(text=text)) == text


@seed(2)
@settings(max_examples=300)
@given(TEXTS, st.sampled_from(["- {}", "**Aborted.** {}", "**So {} x.**"]))
@example("\\`[a](b)`", "- {}")
@example("`` `<b>` `[a](b)", "- {}")
@example("`a``<b>`", "- {}")
def test_any_text_stays_text_in_markdown(text, place):
    start, end = MARKDOWN.render(place.format("MARK")).split("MARK")
    page = MARKDOWN.render(place.format(with_code(text)))
    assert page.startswith(start) and page.endswith(end)
    shown = as_written(page.removeprefix(start).removesuffix(end))
    assert "".join(shown.split()) == "".join(text.split())  # Markdown trims the spaces in code


@pytest.fixture
def unknown():
    reasons = ["Raise `a<b`.", "Set `[c](d)`."]
    return results("unknown", reasons=reasons, notes=["Add `e|f`."], aborted="Run `g`.")


CODE = ["<code>a&lt;b</code>", "<code>[c](d)</code>", "<code>e|f</code>", "<code>g</code>"]


def test_the_sentence_the_reasons_and_the_notes_of_a_summary_have_code(unknown):
    page = MARKDOWN.render(summary(unknown, None, {}))
    assert [code for code in CODE if code not in page] == []


def test_the_sentence_the_reasons_and_the_notes_of_a_page_have_code(unknown):
    page = render(unknown, RunRecords(), None)
    assert [code for code in CODE if code not in page] == []


def test_the_page_of_a_finding_has_code_in_its_headline_and_its_reasons(unknown):
    page = render(unknown, RunRecords(), None, finding=AboutFinding(Kind("lost"), "See `h`.", [], None))
    assert "See <code>h</code>." in page and CODE[1] in page
