# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Why a container stays down, where it is defined, and the fix, with the nearest facts that show none."""

from __future__ import annotations

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.diagnosis import Remedy, Topic
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.down_unit import DownUnit
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.remedies import (
    container_policy,
    tasks,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.scene import Scene
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import parse_model
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.compiler import compile_plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.exits import Exit, NodeExits
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.host_facts import HostFacts
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.origins import Origin
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan import Plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import Results
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import RunRecords
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.site_map import SiteMap
from ansible_collections.foundation.testbed.plugins.plugin_utils.scenario.scenario import Scenario
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible.origin_events import _effects
from ansible_collections.foundation.testbed.tests.support.simulated_site import site
from pydantic import ValidationError

pytestmark = pytest.mark.usefixtures("project")
API = "api.docker.service"
CRASH = {"type": "process", "action": "kill", "unit": API}
ENGINE_CRASH = {**CRASH, "unit": "docker"}
REBOOT = {"type": "power", "action": "reboot"}
KILLED = {"code": "killed", "status": 9, "result": "signal"}
IN_COMPOSE = {
    "compose_service": "api",
    "compose_folder": "/opt/shop",
    "compose_files": ["/opt/shop/compose.yml"],
}
ORIGINS = [
    Origin(host="web1", verb="wrote", name="/opt/shop/compose.yml", place="shop.yml:1", source="compose.j2"),
    Origin(host="web1", verb="composed", name="/opt/shop/", place="shop.yml:2"),
    Origin(host="web1", verb="ran", name="by-hand", place="shop.yml:3"),
    Origin(host="web1", verb="defined", name="by-module", place="shop.yml:4"),
    Origin(host="web1", verb="disabled", name="docker", place="docker.yml:1"),
]
DISABLED = {"Id": "docker.service", "UnitFileState": "disabled", "InactiveExitTimestampMonotonic": "0"}


def explain(fault, ended=None, has_started=True, at_boot=("always", "unless-stopped"), **container):
    condition = {"id": "one", "at": "2s", "for": "10s", "nodes": ["web1"], **fault}
    scenario = {"name": "run", "system": "own", "duration": "20s", "conditions": [condition]}
    cluster = site(units={"web": ["docker", API]})
    plan = Plan.model_validate(compile_plan("run", parse_model(Scenario, scenario, ""), cluster))
    exits = (
        [Exit(**{"unit": API, "id": API, "at_s": 3, "wall_ns": 0, "asked": False} | ended)] if ended else []
    )
    records = RunRecords(plan=plan, exits={"web1": NodeExits(exits=exits, oom_kills=[], unrecorded=[])})
    facts = {"Id": API, "InactiveExitTimestampMonotonic": "5" if has_started else "0"}
    facts["UnitFileState"] = "enabled" if container.get("policy") in at_boot else "disabled"
    host = HostFacts(units={API: {**facts, "container": {"name": "shop_api_1", **container}}})
    results = Results(run="", scenario="", verdict="fail")
    scene = Scene(plan, results, records, SiteMap(), {"web1": host}, ORIGINS, lambda _node, _unit: [])
    return container_policy.diagnose(DownUnit(scene, "web1", API))


@pytest.mark.parametrize(
    ("fault", "facts", "cause"),
    [
        (CRASH, {"ended": KILLED}, "api.docker not restarted"),
        (CRASH, {"ended": {**KILLED, "asked": True}}, None),
        (CRASH, {"ended": KILLED, "policy": "on-failure"}, None),
        (CRASH, {"ended": KILLED, "policy": "unless-stopped"}, None),
        (CRASH, {"ended": KILLED, "policy": "on-failure", "max_retries": 3}, "api.docker gives up"),
        (CRASH, {"ended": KILLED, "policy": "on-failure", "max_retries": 3, "restarts": 1}, None),
        (ENGINE_CRASH, {}, "api.docker not restarted"),
        (ENGINE_CRASH, {"policy": "always"}, None),
        (ENGINE_CRASH, {"policy": "unless-stopped"}, "api.docker not restarted"),
        ({**ENGINE_CRASH, "action": "restart"}, {"policy": "unless-stopped"}, None),
        (REBOOT, {"has_started": False}, "api.docker not restarted"),
        (REBOOT, {"has_started": False, "policy": "on-failure"}, "api.docker not restarted"),
        (
            REBOOT,
            {"policy": "on-failure", "status": 1, "max_retries": 3, "restarts": 3},
            "api.docker gives up",
        ),
        (REBOOT, {"policy": "on-failure", "status": 1, "max_retries": 3, "restarts": 1}, None),
        (REBOOT, {"policy": "always", "status": 1, "restarts": 9}, None),
        (REBOOT, {"has_started": False, "policy": "always", "starter": DISABLED}, "docker not enabled"),
        (REBOOT, {"policy": "always", "starter": {**DISABLED, "InactiveExitTimestampMonotonic": "5"}}, None),
        (CRASH, {"policy": "always", "starter": DISABLED}, None),
    ],
)
def test_a_cause_is_named_only_if_the_facts_show_it(fault, facts, cause):
    diagnosis = explain(fault, **facts)
    assert (diagnosis and diagnosis.cause) == cause


@pytest.mark.parametrize(
    ("at_boot", "cause"),
    [(["always"], "api.docker not restarted"), (["always", "unless-stopped"], "docker not enabled")],
)
def test_a_policy_is_blamed_for_a_boot_only_if_the_hosts_starter_would_skip_it(at_boot, cause):
    facts = {"has_started": False, "policy": "unless-stopped", "starter": DISABLED}
    assert explain(REBOOT, at_boot=at_boot, **facts).cause == cause


def test_an_engine_that_is_not_enabled_leads_to_its_task_and_is_enabled():
    diagnosis = explain(REBOOT, has_started=False, policy="always", starter=DISABLED)
    assert (diagnosis.topic, diagnosis.where) == (Topic.NOT_ENABLED, ["docker.yml:1 disabled docker"])
    assert (diagnosis.remedy.unit, diagnosis.remedy.definitions) == ("docker.service", [])


@pytest.mark.parametrize(
    ("facts", "places", "lines"),
    [
        (IN_COMPOSE, ["shop.yml:1", "shop.yml:2"], {"services": {"api": {"restart": "always"}}}),
        ({"name": "by-module"}, ["shop.yml:4"], {"name": "by-module", "restart_policy": "always"}),
        ({"name": "by-hand"}, ["shop.yml:3"], {"cmd": "docker run --restart always --name by-hand"}),
    ],
)
def test_a_policy_is_offered_in_the_form_of_the_definition(facts, places, lines):
    diagnosis = explain(CRASH, KILLED, **facts)
    assert [line.split()[0] for line in diagnosis.where] == places
    assert yaml.safe_load(tasks.tasks_text(diagnosis.remedy)) == lines
    assert diagnosis.remedy.hosts == ["web1", "web2"]


def test_no_host_and_no_shard_puts_a_template_into_a_fix():
    assert explain(CRASH, KILLED, name="{{ lookup('pipe', 'id') }}").remedy is None
    with pytest.raises(ValidationError):
        Remedy(name="restart", unit=API, hosts=[], definitions=[{"container": "{{ a }}"}])
    with pytest.raises(ValidationError):
        Remedy(name="restart", unit="nginx.service", hosts=[], definitions=[{"container": "api"}])


@pytest.mark.parametrize(
    ("module", "arguments", "command", "effects"),
    [
        ("docker_container", {"name": "api", "env": {"A": "secret"}}, "", [("defined", "api")]),
        ("docker_compose_v2", {"project_src": "/opt/shop"}, "", [("composed", "/opt/shop")]),
        ("command", {}, ["docker", "run", "-e", "A=secret", "--name", "api", "image"], [("ran", "api")]),
        ("shell", {"chdir": "/opt/shop"}, "docker compose -f a.yml up -d", [("composed", "/opt/shop")]),
        ("shell", {"chdir": "/opt/shop"}, "docker compose pull; ip link set a up", []),
    ],
)
def test_only_the_name_or_the_folder_of_a_container_s_task_is_recorded(module, arguments, command, effects):
    assert list(_effects(module, arguments, {"cmd": command})) == effects
