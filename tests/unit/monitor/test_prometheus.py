# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Queries to Prometheus, and how its answers and missing answers are handled."""

from __future__ import annotations

import json
import re
import sys
import threading
import urllib.parse
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.monitor import prometheus
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.admission import admit
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.exit_status import ExitStatus
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.programs import queries_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.monitoring import (
    STANDARD,
    at_interval,
    monitor_program,
    monitoring_vars,
    system_series,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.systems import (
    all_systems,
    read_system,
)
from ansible_collections.foundation.testbed.tests.support.small_run import plan
from hypothesis import given
from hypothesis import strategies as st

NOBODY = "http://127.0.0.1:1"


@pytest.fixture
def server():
    """A fake Prometheus that knows `up` and `table`, rejects `bad(`, and sends no JSON for `broken`."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            body = self.rfile.read(int(self.headers["Content-Length"])).decode()
            query = urllib.parse.parse_qs(body)["query"][0]
            kind = "matrix" if query == "table" else "vector"
            status, answer = 200, {"data": {"resultType": kind, "result": []}}
            if query == "bad(":
                status, answer = 400, {"errorType": "bad_data", "error": "unclosed left parenthesis"}
            self.send_response(status)
            self.end_headers()
            self.wfile.write(b"no JSON" if query == "broken" else json.dumps(answer).encode())

        def log_message(self, *_):
            pass

    listening = HTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=listening.serve_forever, daemon=True).start()
    yield f"http://127.0.0.1:{listening.server_port}"
    listening.shutdown()
    listening.server_close()


def test_points_count_from_the_start_and_are_numbers():
    """NaN counts as missing; infinity becomes the largest number, so that it exceeds any bound."""
    values = [[100.0, "1.5"], [101.0, "NaN"], [102.0, "+Inf"], [103.0, "-Inf"]]
    top = sys.float_info.max
    assert prometheus.points(values, 100.0) == [[0.0, 1.5], [2.0, top], [3.0, -top]]


def test_a_mistake_is_told_and_silence_is_none(server):
    assert prometheus.query_problem(server, "up") is None
    assert prometheus.query_problem(server, "bad(") == "unclosed left parenthesis"
    assert "returns a matrix" in prometheus.query_problem(server, "table")
    assert prometheus.query_problem(NOBODY, "bad(") is None
    assert prometheus.query_problem(server, "broken") is None


@pytest.mark.parametrize(
    ("query", "expected", "needs_end"),
    [
        ("a - a @ start()", "a - a @ 100.000", False),
        ("rate(a[1m]@end ( )) > b @ 5", "rate(a[1m]@ 200.500) > b @ 5", True),
    ],
)
def test_start_and_end_in_an_expression_are_those_of_the_run(query, expected, needs_end):
    assert prometheus.anchored(query, 100.0, 200.5) == expected
    assert prometheus.needs_end(query) is needs_end


@given(st.lists(st.sampled_from(["@ end()", '"', "'", "`", "\\", "a"])).map("".join))
def test_a_string_in_an_expression_is_left_alone(text):
    query = f"a{{b={json.dumps(text)}, c={text!r}, d=`{text.replace('`', '')}`}}"
    assert prometheus.anchored(f"{query} @ start()", 1.0, 2.0) == f"{query} @ 1.000"
    assert not prometheus.needs_end(query)


SCENARIO = {"name": "x", "title": "x", "description": "", "system": "etcd", "options": {}}
PLAN = {
    "scenario": SCENARIO,
    "criteria": [
        {"name": "error_rate", "threshold": 0.1, "comparison": "<="},
        {"name": "lag", "query": "max(lag)", "unit": "s", "threshold": 1, "comparison": "<"},
    ],
    "steady_state": [{"state": "healthy", "is": True}, {"promql": "up", "above": 0}],
}


def test_the_plan_asks_for_standard_series_the_systems_and_its_own_queries():
    etcd = system_series(read_system("etcd"))
    program = monitor_program(PLAN, {"n1": "10.0.0.1"}, {"etcd": etcd, "other": [{"name": "x"}]})
    names = [(series["name"], series["criterion"]) for series in program["series"]]
    own = [*(each["name"] for each in STANDARD), *(each["name"] for each in etcd)]
    assert names == [*((name, None) for name in own), ("lag", "lag")]
    assert all({"name", "title", "unit", "query"} <= set(series) for series in program["series"])
    assert "gc_pressure" in own


def test_rates_span_four_scrapes_of_whatever_interval():
    """A range shorter than two scrapes gives no result, and figures would be missing without a reason."""
    entries = [{"name": "x", "query": "rate(a[$__rate_interval]) / rate(b[$__rate_interval])"}, {"name": "y"}]
    answer = at_interval(entries, "query", 2.5)
    assert answer == [{"name": "x", "query": "rate(a[10000ms]) / rate(b[10000ms])"}, {"name": "y"}]
    own = [entry for name in all_systems() for entry in system_series(read_system(name))]
    program = monitor_program(PLAN, {"n1": "10.0.0.1"}, {"etcd": own}, scrape_interval_s=15.0)
    queries = [series["query"] for series in program["series"]]
    assert not any("$" in query for query in queries)
    assert {span for query in queries for span in re.findall(r"\[(.+?)\]", query)} == {"60000ms"}


def test_a_query_that_prometheus_refuses_keeps_the_run_from_starting():
    """The reason includes the key, so that the user can find it in the file."""
    queries = queries_of(plan(**PLAN))
    assert queries == {"success_criteria.lag.promql": "max(lag)", "steady_state[1].promql": "up"}
    answer = {
        "blockers": [],
        "incapable": [],
        "unhealthy": [],
        "clock": {"offset_ms": 0.0, "error_ms": 1.0},
        "queries": {"success_criteria.lag.promql": "no"},
    }
    admission = admit({"observer1": answer})
    assert admission.status == ExitStatus.BAD_INPUT
    assert admission.reasons == ["success_criteria.lag.promql: Prometheus on observer1 reports: no"]


def test_prometheus_sees_the_systems_that_serve_metrics():
    etcd = read_system("etcd")
    silent = etcd.model_copy(update={"metrics": None})
    targets = monitoring_vars({"etcd": etcd, "silent": silent})["testbed_metrics"]
    assert targets == [{"system": "etcd", "port": 2379, "path": "/metrics"}]
