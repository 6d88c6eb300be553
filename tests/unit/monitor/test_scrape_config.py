# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Prometheus's configuration asks for the path and the query that a system declares."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path
from urllib.parse import quote, urlencode

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.metrics_path import scrape_target
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.monitoring import monitoring_vars
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.system_model import Metrics, System
from hypothesis import given
from hypothesis import strategies as st

TEMPLATE = Path(__file__).parents[3] / "roles/observer/templates/prometheus.yml.j2"
TEXT = st.text(st.characters().filter(str.isprintable), max_size=8)


@pytest.mark.slow
def test_ansible_writes_a_path_from_a_variable_and_keeps_other_text_as_text(tmp_path):
    metrics = Metrics(port=80, path="/{{ testbed_id ~ '?a=no' }}&b=%7B%7B1%7D%7D&c=: %23\"\N{ROCKET}")
    own = {
        **monitoring_vars({"null": System(title="", units=[], workloads=[], metrics=metrics)}),
        "testbed_id": "t",
        "testbed_scrape_interval_s": 1.0,
        "testbed_address": "192.0.2.1",
        "observer_remote_write": [{"name": "a: \N{ROCKET} #b"}],
    }
    groups = {name: {"hosts": {"n1": own}} for name in ("nodes", "observers", "null")}
    (tmp_path / "hosts.yml").write_text(yaml.safe_dump(groups))
    task = ["-m", "template", "-a", f"src={TEMPLATE} dest={tmp_path / 'written'}"]
    local = ["-c", "local", "-e", f"ansible_python_interpreter={sys.executable}"]
    subprocess.run(["ansible", "n1", "-i", "hosts.yml", *local, *task], cwd=tmp_path, check=True)
    written = yaml.safe_load((tmp_path / "written").read_text(encoding="utf-8"))
    job = written["scrape_configs"][1]
    assert (job["job_name"], job["metrics_path"]) == ("null", "/t")
    assert job["params"] == {"a": ["no"], "b": ["{{1}}"], "c": [': #"\N{ROCKET}']}
    assert written["remote_write"] == own["observer_remote_write"]


@pytest.mark.parametrize(
    ("written", "path", "params"),
    [
        ("/metrics", "/metrics", {}),
        ("/v1/metrics?format=prometheus", "/v1/metrics", {"format": ["prometheus"]}),
        ("/a%20b?c[]=1&c[]=no&all", "/a b", {"c[]": ["1", "no"], "all": [""]}),
        ('/a: b #c "[d]"', '/a: b #c "[d]"', {}),
    ],
)
def test_a_query_becomes_params(written, path, params):
    assert scrape_target(written) == {"path": path, "params": params}


@given(TEXT, st.dictionaries(TEXT, st.lists(TEXT, min_size=1, max_size=2), max_size=2))
def test_any_path_and_query_reach_prometheus_unchanged(path, params):
    written = f"/{quote(path)}?{urlencode(params, doseq=True)}"
    assert scrape_target(written) == {"path": f"/{path}", "params": params}


@pytest.mark.parametrize("path", ["/a%2Fb", "/a\nb", "/a?b=%FF"])
def test_a_path_that_prometheus_cannot_request_is_refused(path):
    with pytest.raises(ValueError, match=r"given '/a.*; allowed: a path"):
        Metrics(port=80, path=path)
