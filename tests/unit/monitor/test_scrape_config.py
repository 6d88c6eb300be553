# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Prometheus's configuration asks for the path and the query that a system declares."""

from __future__ import annotations

from pathlib import Path
from urllib.parse import quote, urlencode

import pytest
import yaml
from ansible.template import Templar, trust_as_template
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.monitoring import monitoring_vars
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.systems import Metrics, System
from hypothesis import given
from hypothesis import strategies as st

TEMPLATE = Path(__file__).parents[3] / "roles/observer/templates/prometheus.yml.j2"
TEXT = st.text(st.characters().filter(str.isprintable), max_size=8)


def configuration(path, name="db", remote_write=()):
    system = System(title=name, units=[], workloads=[], metrics=Metrics(port=80, path=path))
    variables = {
        **monitoring_vars({name: system}),
        "ansible_managed": "",
        "testbed_id": "t",
        "testbed_scrape_interval_s": 1.0,
        "observer_remote_write": list(remote_write),
        "groups": {"nodes": ["n1"], "observers": [], name: ["n1"]},
        "hostvars": {"n1": {"testbed_address": "192.0.2.1"}},
    }
    return Templar(variables=variables).template(trust_as_template(TEMPLATE.read_text()))


def job(path, name="db"):
    return yaml.safe_load(configuration(path, name))["scrape_configs"][1]


@pytest.mark.parametrize(
    ("written", "path", "params"),
    [
        ("/metrics", "/metrics", {}),
        ("/v1/metrics?format=prometheus", "/v1/metrics", {"format": ["prometheus"]}),
        ("/a%20b?c[]=1&c[]=no&all", "/a b", {"c[]": ["1", "no"], "all": [""]}),
        ('/a: b #c "{{ 1 }}"', '/a: b #c "{{ 1 }}"', {}),
    ],
)
def test_a_query_becomes_params_and_text_stays_text(written, path, params):
    scraped = job(written)
    assert (scraped["metrics_path"], scraped["params"]) == (path, params)


@given(TEXT, st.dictionaries(TEXT, st.lists(TEXT, min_size=1, max_size=2), max_size=2))
def test_any_path_and_query_reach_prometheus_unchanged(path, params):
    scraped = job(f"/{quote(path)}?{urlencode(params, doseq=True)}")
    assert (scraped["metrics_path"], scraped["params"]) == (f"/{path}", params)


def test_a_systems_name_and_the_settings_of_remote_write_stay_text():
    assert job("/metrics", "null")["job_name"] == "null"
    remote_write = [{"name": "a: \N{ROCKET} #b"}]
    assert yaml.safe_load(configuration("/", remote_write=remote_write))["remote_write"] == remote_write


@pytest.mark.parametrize("path", ["/a%2Fb", "/a\nb", "/a?b=%FF"])
def test_a_path_that_prometheus_cannot_request_is_refused(path):
    with pytest.raises(ValueError, match=r"given '/a.*; allowed: a path"):
        Metrics(port=80, path=path)
