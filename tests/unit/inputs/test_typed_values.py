# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Values as people type them mean the same as clean ones, in the testbed and in its published schema."""

from __future__ import annotations

import json
import re

import jsonschema
import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils import values
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.description import Cluster
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import (
    InputError,
    parse_model,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.scenario.scenario import SCENARIOS_DIR
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.system_model import System
from hypothesis import given
from hypothesis import strategies as st
from typed_support import LINK, compile_text, scenario

SCHEMA = jsonschema.Draft202012Validator(
    json.loads((SCENARIOS_DIR.parent / "schemas/scenario.schema.json").read_text())
)
CLUSTER = "{testbed_id: t, node_count: 3, subnet: 10.77.0.0/24, %s}"
SYSTEM = "{title: t, units: [kv], workloads: [register], ports: {client: 80}, %s}"
HTTP = "client: {type: http, operations: {read: {path: /, value: ., missing: %s}}}"
REDIS = "client: {type: redis, operations: {read: {command: %s}}}"
OPTION = "options: {wait: {about: a, variable: v, type: duration, minimum: 0, default: %s, maximum: %s}}"
PRESSURE = "conditions: [{type: pressure, at: 5s, for: 9s, nodes: [n1], %s}]"


def merged(base: str, keys: str) -> dict:
    return yaml.safe_load(base % "") | yaml.safe_load(f"{{{keys}}}")


@pytest.mark.parametrize(
    ("typed", "clean"),
    [
        ("duration: 1m30s", "duration: 90s"),
        ("duration: 1 Minute 30 SECONDS", "duration: 90s"),
        ("duration: 30 sec", "duration: 30s"),
        ("duration: .5h", "duration: 30m"),
        ("recovery_wait: 0", "recovery_wait: 0s"),
        ("seed: '7'", "seed: 7"),
        ("time_scale: 5e-1", "time_scale: 0.5"),
        (
            "workload: {rate: 1e3, keys: 1e2, generators: '2'}",
            "workload: {rate: 1000, keys: 100, generators: 2}",
        ),
        ("workload: {rate: 9, minimum_rate_share: 80%}", "workload: {rate: 9, minimum_rate_share: 0.8}"),
        (
            "workload: {rate: 9, mix: {read: 90%, write: 10%}}",
            "workload: {rate: 9, mix: {read: 90, write: 10}}",
        ),
        ("workload: {stages: {for: 0, rate: 9}}", "workload: {stages: [{for: 0s, rate: 9}]}"),
        ("workload: {rate: 9, clients: {to: any}}", "workload: {rate: 9, clients: [{to: any}]}"),
        ("success_criteria: {system_availability: 99.9%}", "success_criteria: {system_availability: 0.999}"),
        ("success_criteria: {error_rate: 1e-3}", "success_criteria: {error_rate: 0.001}"),
        ("success_criteria: {p95_response_time: 9e3us}", "success_criteria: {p95_response_time: 9ms}"),
        (
            "success_criteria: {x: {promql: up, below: 1e6}}",
            "success_criteria: {x: {promql: up, below: 1000000}}",
        ),
        ("steady_state: {state: healthy, is: true}", "steady_state: [{state: healthy, is: true}]"),
        (
            "abort_conditions: {error_rate: {above: 90 %, for: 5s}}",
            "abort_conditions: [{error_rate: {above: 0.9, for: 5s}}]",
        ),
        (
            "conditions: {message_loss: {percentage: 20%, at: 0 sec}}",
            "conditions: [{message_loss: {percentage: 20}}]",
        ),
        (
            "conditions: [{message_loss: {percentage: 2, for: 1e4}}]",
            "conditions: [{message_loss: {percentage: 2, for: 10s}}]",
        ),
        (LINK % "at: 0, delay: 500us", LINK % "at: 0s, delay: 0.5ms"),
        (LINK % "at: 0ms, delay: 500 µs", LINK % "at: 0s, delay: 0.5ms"),
        (LINK % "at: 1s, loss: 20%, ports: 2380", LINK % "at: 1s, loss: 20, ports: [2380]"),
        (LINK % "at: 1s, rate: 10Mbit", LINK % "at: 1s, rate: 10mbit"),
        (LINK % "at: 1s, rate: 1.5 Gbit/s", LINK % "at: 1s, rate: 1500mbit"),
        (
            LINK % "at: 1s, loss: 1, affected_percentage: 40%",
            LINK % "at: 1s, loss: 1, affected_percentage: 40",
        ),
        (LINK % "at: 1s, loss: 1, nodes: {random: '2'}", LINK % "at: 1s, loss: 1, nodes: {random: 2}"),
        (LINK % "at: 1s, loss: 1, nodes: , peers: ", LINK % "at: 1s, loss: 1"),
        (PRESSURE % "resource: io, rate: 8 MB/s", PRESSURE % "resource: io, rate: 8M"),
    ],
)
def test_a_typed_scenario_gives_the_plan_of_the_clean_one_and_fits_the_schema(tmp_path, typed, clean):
    assert compile_text(tmp_path, scenario(typed)).text == compile_text(tmp_path, scenario(clean)).text
    SCHEMA.validate(yaml.safe_load(scenario(typed)))


@pytest.mark.parametrize(
    ("typed", "message"),
    [
        ("duration: 1m30", "duration: given '1m30'; allowed: a positive number with a unit"),
        ("duration: 30s1m", "duration: given '30s1m'"),
        ("duration: 1,5s", "duration: given '1,5s'"),
        ("recovery_wait: 5", "recovery_wait: given 5; allowed: 0, or a positive number with a unit"),
        ("seed: 1.5", "seed: given 1.5; allowed: a whole number"),
        ("workload: {rate: 5%}", "workload.rate: given '5%'; allowed: a number"),
        (
            "workload: {rate: 9, mix: {read: 90%, write: 10}}",
            "workload.mix.read: given '90%'; allowed: a number",
        ),
        ("success_criteria: {recovery_time: 5%}", "recovery_time: given '5%'"),
        ("abort_conditions: {throughput: {below: 5%, for: 5s}}", "below: given '5%'; allowed: a number"),
        (LINK % "at: 1s, rate: 10Mbps", "given '10Mbps', which is bytes for tc but bits elsewhere"),
    ],
)
def test_an_unclear_value_is_one_error_and_does_not_fit_the_schema(tmp_path, typed, message):
    with pytest.raises(InputError, match=re.escape(message)) as refused:
        compile_text(tmp_path, scenario(typed))
    assert len(refused.value.problems) == 1
    assert not SCHEMA.is_valid(yaml.safe_load(scenario(typed)))


@pytest.mark.parametrize(
    ("model", "base", "typed", "clean"),
    [
        *(
            (Cluster, CLUSTER, f"resource_limits: {{memory: {size}}}", "resource_limits: {memory: 512M}")
            for size in ("512MB", "512Mi", "512 MiB", "512m", "0.5GiB")
        ),
        (Cluster, CLUSTER, "applications: etcd, max_rate: 1e3", "applications: [etcd], max_rate: 1000"),
        (
            Cluster,
            CLUSTER,
            "nodes: {name: a, image: {packages: jq}}",
            "nodes: [{name: a, image: {packages: [jq]}}]",
        ),
        (Cluster, CLUSTER, "image: {sources: deb http://a b c}", "image: {sources: [deb http://a b c]}"),
        (Cluster, CLUSTER, "partition_tolerance: '1'", "partition_tolerance: 1"),
        (
            Cluster,
            CLUSTER,
            "network_latency: {min: 500us, max: 9ms}",
            "network_latency: {min: 0.5, max: 9, unit: millisecond}",
        ),
        (
            Cluster,
            CLUSTER,
            "network_latency: {min: 0, max: 5ms, unit: us}",
            "network_latency: {min: 0, max: 5000, unit: microsecond}",
        ),
        (System, SYSTEM, "units: kv, workloads: register, ports: {client: '80'}", ""),
        (
            System,
            SYSTEM,
            "reset: rm -r /data, log_errors: out of memory",
            "reset: [rm -r /data], log_errors: [out of memory]",
        ),
        (System, SYSTEM, HTTP % "404", HTTP % "[404]"),
        (System, SYSTEM, OPTION % ("100ms", "1m"), OPTION % (100, 60000)),
    ],
)
def test_a_typed_cluster_or_system_equals_the_clean_one(model, base, typed, clean):
    assert parse_model(model, merged(base, typed), "f") == parse_model(model, merged(base, clean), "f")


@pytest.mark.parametrize("typed", ["units: a b", "packages: 'a,b'", REDIS % "GET $key"])
def test_a_text_that_may_be_several_values_is_not_taken_for_one(typed):
    with pytest.raises(InputError, match="allowed: a list"):
        parse_model(System, merged(SYSTEM, typed), "f")


def test_a_ratio_above_100_percent_is_an_error(tmp_path):
    with pytest.raises(InputError, match="error_rate: given '101%'; allowed: a ratio from 0 to 1"):
        compile_text(tmp_path, scenario("success_criteria: {error_rate: 101%}"))


def test_a_latency_without_any_unit_is_an_error():
    with pytest.raises(InputError, match="unit: is required"):
        parse_model(Cluster, merged(CLUSTER, "network_latency: {min: 1, max: 9ms}"), "f")


@given(st.integers(0, 99), st.integers(0, 59), st.integers(1, 59_999), st.sampled_from(["", " "]))
def test_the_parts_of_a_duration_add_up_exactly(hours, minutes, millis, gap):
    typed = gap.join([str(hours), "H", str(minutes), "min", str(millis // 1000), "s", f"{millis % 1000}ms"])
    assert values.parse_duration(typed) == (hours * 3_600_000 + minutes * 60_000 + millis) / 1000


PIECES = ["1", "2", "0.5", ".", " ", "e-1", "m", "S", "ms", "sec", "us", "K", "i", "B", "bit", "/s", "%", "-"]
PARSERS = ["parse_duration", "parse_instant", "parse_size", "parse_bandwidth", "parse_rate", "percentage"]


@given(st.sampled_from(PARSERS), st.lists(st.sampled_from(PIECES), max_size=5).map("".join))
def test_a_parser_accepts_only_what_its_schema_does_and_raises_only_value_errors(name, text):
    parse = getattr(values, name)
    try:
        parse(text)
    except ValueError as error:
        assert str(error).startswith(f"given {text!r}")
    else:
        jsonschema.validate(text, values.schema_of(parse))
