# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A run of any length keeps its metrics, and every period that is missing has a reason."""

from __future__ import annotations

import asyncio
import json
import threading
import time
import urllib.parse
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.monitor import fetcher
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.metric_pieces import (
    join_pieces,
    label_all,
)
from ansible_collections.foundation.testbed.tests.support.json_values import JSON
from ansible_collections.foundation.testbed.tests.support.waiting import eventually
from hypothesis import given
from hypothesis import strategies as st

START_S, HOUR_S, DAY_S = 1_700_000_000.1234, 3600, 86_400


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        status, answer = self.server.answer(form["query"], float(form["start"]), float(form["end"]))
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(answer).encode())

    def log_message(self, *_arguments):
        pass


class Run(HTTPServer):
    """A run with its own clock, and a fake Prometheus with the real one's limits: 11,000 points, one day."""

    def __init__(self, folder):
        super().__init__(("127.0.0.1", 0), Handler)
        self.folder, self.now_s, self.down, self.asked = folder, START_S, False, set()

    def answer(self, query, start_s, end_s):
        self.asked.add(query)
        if self.down:
            return 503, {"error": "not ready"}
        if query == "bad(" or end_s - start_s > 11_000:
            return 400, {"error": "bad data"}
        times = (start_s + second for second in range(round(end_s - start_s) + 1))
        values = [[at_s, "1"] for at_s in times if self.now_s - DAY_S < at_s <= self.now_s]
        return 200, {"data": {"result": [{"metric": {"node": "n1"}, "values": values}]}}

    def begin(self, *queries):
        self.series = [{"name": query, "query": query} for query in queries]
        monitor = {"prometheus": f"http://127.0.0.1:{self.server_port}", "series": self.series}
        self.fetcher = fetcher.Fetcher(monitor, START_S, self.folder)

    def go_to(self, second, down=False):
        self.down = down
        while self.now_s < START_S + second:
            self.now_s = min(self.now_s + 300, START_S + second)
            self.fetcher.catch_up(self.now_s)

    def end_at(self, second, down=False):
        self.go_to(second + 0.5, down)
        self.fetcher.finish(self.now_s)
        return self.metrics()

    def records(self):
        return (self.folder / "metrics.jsonl").read_text().splitlines()

    def metrics(self):
        return join_pieces(self.series, self.records())


@pytest.fixture
def run(tmp_path):
    with Run(tmp_path) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield server
        server.shutdown()


def seconds(metrics, place=0):
    (line,) = metrics["series"][place]["lines"]
    return [at_s for at_s, _value in line["points"]]


@pytest.mark.parametrize("duration_s", [0, 50, 599, 600, 660, 4 * HOUR_S, DAY_S + HOUR_S])
def test_a_run_of_any_length_has_every_second_once(run, duration_s):
    run.begin("up")
    metrics = run.end_at(duration_s)
    assert seconds(metrics) == list(range(duration_s + 1))
    assert metrics["problems"] == []


def test_pieces_are_fetched_in_the_background(run, monkeypatch):
    monkeypatch.setattr(fetcher, "EVERY_S", 0.01)
    monkeypatch.setattr(time, "time", lambda: run.now_s)
    run.begin("up")
    run.now_s += 700
    run.fetcher.start()
    asyncio.run(eventually(run.records))
    run.fetcher.finish(run.now_s + 0.5)  # not `end_at`, which would fetch beside the thread
    assert seconds(run.metrics()) == list(range(701))


def test_an_expression_that_needs_the_end_of_the_run_waits_for_it(run):
    run.begin("up @ end()")
    assert seconds(run.end_at(4 * HOUR_S)) == list(range(4 * HOUR_S + 1))
    assert run.asked == {f"up @ {run.now_s:.3f}"}


def test_a_piece_is_fetched_when_prometheus_answers_again(run):
    run.begin("up")
    run.go_to(1500, down=True)
    assert seconds(run.end_at(2000)) == list(range(2001))


def test_a_piece_that_is_never_answered_is_reported_and_does_not_hold_up_the_rest(run):
    run.begin("up")
    run.go_to(3300, down=True)
    metrics = run.end_at(4000)
    assert seconds(metrics) == list(range(1200, 4001))
    assert metrics["problems"] == [
        "up: missing from 0 s to 1199 s: Prometheus on the observer did not answer: not ready."
    ]


def test_a_rejected_query_is_one_problem_beside_the_other_series(run):
    run.begin("bad(", "up")
    metrics = run.end_at(2000)
    assert metrics["problems"] == ["bad(: Prometheus rejected the query: bad data."]
    assert len(seconds(metrics, 1)) == 2001


def test_without_prometheus_every_series_is_a_problem(run):
    run.begin("a", "b")
    assert run.end_at(50, down=True)["problems"] == [
        f"{name}: Prometheus on the observer did not answer: not ready." for name in "ab"
    ]


@pytest.mark.parametrize(
    ("limit", "value", "reason"),
    [("MOST_BYTES", 1024, "reached their limit of 1 KiB"), ("QUERIES_S", 0.0, "(0 s) was used up")],
)
def test_a_limit_of_size_or_time_is_reported_and_keeps_what_was_fetched(
    run, monkeypatch, limit, value, reason
):
    monkeypatch.setattr(fetcher, limit, value)
    run.begin("up")
    metrics = run.end_at(1000)
    (problem,) = metrics["problems"]
    assert problem.startswith("up: missing from 600 s to the end: ")
    assert reason in problem
    assert len(seconds(metrics)) == 600


def test_a_monitor_that_dies_leaves_its_pieces_and_the_rest_is_reported(run):
    run.begin("up")
    run.go_to(1500)
    assert len(seconds(run.metrics())) == 1200
    assert run.metrics()["problems"] == ["up: missing from 1200 s to the end: the observer left no record."]


@given(damage=st.text() | JSON.map(json.dumps))
def test_a_damaged_piece_is_reported_as_missing(damage):
    first = {"series": 0, "from_s": 0, "to_s": 9, "last": False}
    records = [json.dumps(first), damage, json.dumps({**first, "from_s": 20, "to_s": 29, "last": True})]
    problems = join_pieces([{"name": "up"}], records)["problems"]
    assert problems == ["up: missing from 10 s to 19 s: the observer left no record."]


def test_lines_are_labelled_over_all_pieces():
    pieces = [
        {"series": 0, "from_s": at, "to_s": at, "last": False, "lines": [{"labels": labels, "points": []}]}
        for at, labels in enumerate([{"node": "n1", "to": "b"}, {"node": "n1", "to": "a"}])
    ]
    (series,) = join_pieces([{"name": "up"}], map(json.dumps, pieces))["series"]
    assert [line["label"] for line in series["lines"]] == ["node=n1, to=a", "node=n1, to=b"]


@pytest.mark.parametrize(
    ("labels", "expected"),
    [
        ([{"node": "n1", "job": "node"}, {"node": "n2"}], ["n1", "n2"]),
        ([{"node": "n1", "to": "a"}, {"node": "n1", "to": "b"}], ["node=n1, to=a", "node=n1, to=b"]),
        ([{}], ["all"]),
    ],
)
def test_a_series_is_named_by_its_node_where_that_is_enough(labels, expected):
    answer = [{"labels": each} for each in labels]
    label_all(answer)
    assert [line["label"] for line in answer] == expected
