# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A traceback becomes one entry. The files in `tracebacks/` are the output of real programs."""

from __future__ import annotations

import random
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.log_lines import LogLine
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.stack_frames import frame_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.tracebacks import fold_tracebacks

REFUSED = "ConnectionRefusedError: [Errno 111] Connection refused"
EXPECTED = {
    "python": (REFUSED, "/app/billing.py:4 in publish"),
    "python_chain": (
        f"RuntimeError: invoice 15 was not issued (after {REFUSED})",
        "/app/billing.py:4 in publish",
    ),
    "java": (
        'Exception in thread "main" java.lang.IllegalStateException: invoice 15 was not issued '
        '(after java.lang.NumberFormatException: For input string: "x")',
        "Billing.java:3 in shop.Billing.amount",
    ),
    "node": ("Error: ENOENT: no such file or directory, open 'invoice-15'", "/app/billing.js:1 in issue"),
    "go": ("panic: strings: negative Repeat count", "/app/billing.go:7 in main.(*Book).issue"),
    "ruby": ('no time information in "x" (ArgumentError)', "billing.rb:2 in issue"),
}


def output_of(name):
    lines = (Path(__file__).parent / "tracebacks" / f"{name}.txt").read_text().splitlines()
    return [line.strip() for line in lines if line.strip()]


def logged(texts, nodes=("n1",), every_s=0.001):
    return [
        LogLine(place * every_s, node, text, "info") for place, text in enumerate(texts) for node in nodes
    ]


@pytest.mark.parametrize("name", EXPECTED)
def test_a_traceback_is_one_entry_with_the_exception_and_the_applications_own_frame(name):
    _before, first, second, _after = fold_tracebacks(logged(["before", *output_of(name) * 2, "after"]))
    assert (first.line.text, first.frame) == EXPECTED[name]
    assert list(first.lines) == list(second.lines) == output_of(name)


def test_the_tracebacks_of_two_nodes_do_not_mix():
    entries = fold_tracebacks(logged(output_of("python"), nodes=("n1", "n2")))
    assert [(entry.line.node, entry.line.text) for entry in entries] == [("n1", REFUSED), ("n2", REFUSED)]


@pytest.mark.parametrize(
    "lines",
    [
        logged([*output_of("python")[:-1], "INFO: started"]),
        logged(output_of("node"), every_s=2),
        logged(["Error: late", "at least one (of three)", "from now on"]),
    ],
    ids=["cut off", "slow", "prose"],
)
def test_what_is_not_clearly_a_traceback_stays_as_it_is(lines):
    assert [entry.line for entry in fold_tracebacks(lines)] == lines


@pytest.mark.parametrize(
    "text",
    [
        'File "/app/.venv/lib/python3.12/site-packages/celery/app/trace.py", line 453, in trace_task',
        "at org.postgresql.Driver.connect(Driver.java:297) ~[postgresql-42.7.3.jar!/:42.7.3]",
        "at /app/node_modules/pg-pool/index.js:45:11",
        "at async Promise.all (index 0)",
        "/root/go/pkg/mod/github.com/lib/pq@v1.10.9/conn.go:63 +0x4c9",
        "from /usr/local/bundle/gems/pg-1.5.4/lib/pg.rb:63:in 'PG.connect'",
    ],
)
def test_a_frame_of_a_library_is_not_the_applications_own(text):
    assert not frame_of(text).is_own


def test_folding_neither_loses_nor_repeats_a_line_of_any_mix():
    rng = random.Random(1)
    outputs = [output_of(name) for name in EXPECTED]
    for _ in range(500):
        pieces = (output[rng.randrange(3) : rng.randrange(20)] for output in rng.choices(outputs, k=4))
        texts = [text for piece in pieces for text in piece if rng.random() < 0.9]
        entries = fold_tracebacks(logged(texts))
        assert [text for entry in entries for text in entry.lines or [entry.line.text]] == texts
