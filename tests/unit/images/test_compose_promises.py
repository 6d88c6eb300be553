# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A Compose application has a twin's promises, and its containers follow their restart policies."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.agent import container_boot
from ansible_collections.foundation.testbed.plugins.plugin_utils.images.compose_service import Service
from ansible_collections.foundation.testbed.plugins.plugin_utils.images.spec import merge
from ansible_collections.foundation.testbed.plugins.plugin_utils.images.store import Image
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.programs import program_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.survey.writing import system_text
from ansible_collections.foundation.testbed.tests.support.applications import application, plan_for
from ansible_collections.foundation.testbed.tests.support.compose_files import convert, write_compose

pytestmark = pytest.mark.usefixtures("project")


@pytest.mark.parametrize("load", ["curl app", None])
def test_new_writes_a_twin_s_limit_and_each_service_without_a_peer_as_a_single_point(load):
    peer = {"image": "oci:kv"}
    write_compose(app={"scale": 2}, kv1=peer, kv2=peer, cache1={}, cache2={})
    convert(load=load)
    text = Path("roles/own/system.yml").read_text()
    (limit,) = [line for line in system_text("site", None).splitlines() if line.startswith("longest_outage")]
    assert limit in text.splitlines()
    assert yaml.safe_load(text)["single_points"] == dict.fromkeys(["main_db", "cache1", "cache2"], "60s")


@pytest.mark.parametrize(
    ("keys", "restart", "most"),
    [
        ({}, "no", None),
        ({"restart": "unless-stopped"}, "always", None),
        ({"restart": "on-failure"}, "on-failure", None),
        ({"restart": "on-failure:0"}, "on-failure", None),
        ({"restart": "on-failure:3"}, "on-failure", 3),
        ({"deploy": {"restart_policy": {"condition": "on-failure", "max_attempts": 2}}}, "on-failure", 2),
        ({"restart": "always", "deploy": {"restart_policy": {"condition": "none"}}}, "no", None),
    ],
)
def test_a_container_has_its_policy_and_the_number_of_its_restarts(keys, restart, most):
    spec = merge(Service.model_validate({"image": "a", "command": "a", **keys}), Image("", "", {}))
    assert (spec["restart"], spec.get("most_restarts")) == (restart, most)


@pytest.mark.parametrize(
    ("policy", "has_given_up", "keys", "is_running", "starts"),
    [
        ("no", False, {}, True, False),
        ("no", False, {}, False, True),
        ("no", False, {"may_stay_down": {"queue": "Nomad starts it"}}, True, True),
        ("always", True, {}, True, True),
        ("on-failure", False, {}, True, True),
        ("on-failure", True, {}, True, False),
    ],
)
def test_only_a_boot_in_a_run_follows_the_policy(
    tmp_path, monkeypatch, policy, has_given_up, keys, is_running, starts
):
    folder = tmp_path / "runs/r"
    folder.mkdir(parents=True)
    program = program_of(plan_for(application(**keys)), "queue", "r", 2**62 if is_running else 0, [])
    (folder / "program.json").write_text(json.dumps(program))
    (folder / "armed.json").write_text('{"armed": true}')
    monkeypatch.setattr(container_boot, "RUNS", folder.parent)
    monkeypatch.setattr(container_boot, "GIVEN_UP", folder if has_given_up else folder / "missing")
    assert container_boot.starts_at_boot({"restart": policy}) == starts
