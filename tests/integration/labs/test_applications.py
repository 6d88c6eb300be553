# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Applications with a command as their load: the example shop, and the real SDK of Antithesis."""

from __future__ import annotations

import importlib.metadata
import json
import shutil
from pathlib import Path

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import Doubt
from ansible_collections.foundation.testbed.tests.support.oci_images import debian_layers, write_image
from ansible_collections.foundation.testbed.tests.support.shop_image import SHOP, write_shop_image
from judging import assert_judged, last_results
from own_project import call, cluster
from support import ROOT

pytestmark = [pytest.mark.lab, pytest.mark.slow]
COMMANDS = ("first_a", "parallel_driver_a", "serial_driver_a", "anytime_a", "finally_a", "helper_a")
SERIAL_SEED = 4  # chooses the serial driver, and with it the parallel one


def edit(path, **keys):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(yaml.safe_dump((yaml.safe_load(path.read_text()) if path.exists() else {}) | keys))


def run(folder, scenario, status=0):
    """Return the results of a run, and those of its checks by name."""
    call(folder, "run", scenario, status=status)
    results = json.loads((folder / "runs/latest/results.json").read_text())
    return results, {each["name"]: each for each in results["named_checks"]}


def failed(checks):
    return {name for name, each in checks.items() if each["verdict"] == "fail"}


def test_the_shop_violates_its_checks_unless_it_is_corrected(tmp_path):
    folder = shutil.copytree(SHOP, tmp_path / "shop", ignore=shutil.ignore_patterns("runs", "*.tar"))
    write_shop_image(folder)
    edit(folder / "inventories/shop/cluster.yml", testbed_id="shop1", subnet="10.82.61.0/24")
    with cluster(folder, "shop"):
        assert run(folder, "shop_corrected")[1]["a charge was retried"]["is_seen"]
        edit(folder / "scenarios/shop_corrected.yml", options={}, excuse_starvation=False)
        checks = run(folder, "shop_corrected", 10)[1]
        assert failed(checks) == {"every order is charged", "no order is charged twice"}
        assert "accepted order" in (folder / "runs/latest/report.html").read_text()
        run(folder, "shop_corrected", 11)  # its checks are still violated
        assert_judged(last_results(folder), "ending", "unknown")


@pytest.fixture(scope="module")
def counter(tmp_path_factory):
    """A running project with a server, and a client that has test commands."""
    folder = tmp_path_factory.mktemp("counter")
    write_image(folder / "python.tar", debian_layers())
    shutil.copytree(ROOT / "tests/integration/images/asserting", folder / "app")
    for part in Path(importlib.metadata.distribution("antithesis").locate_file("")).glob("antithesis*"):
        shutil.copytree(part, folder / "app" / part.name)
    (folder / "main").mkdir()
    for name in COMMANDS:
        Path(folder, "main", name).write_text(
            f"#!/bin/sh\nexec python3 /app/program.py {name.split('_')[0]}\n"
        )
        Path(folder, "main", name).chmod(0o755)
    same = {
        "image": "docker-archive:python.tar",
        "user": "nobody",
        "environment": {"BUG": "${COUNTER_BUG:-none}"},
    }
    app, commands = "./app:/app:ro", "./main:/opt/antithesis/test/v1/main:ro"
    server = same | {"command": "python3 /app/program.py server", "volumes": [app]}
    client = same | {"command": "sleep infinity", "volumes": [app, commands]}
    edit(folder / "compose.yaml", services={"server": server, "client": client})
    call(folder, "new", "counter", "--compose", "compose.yaml", "--load", "true")
    bug = {"about": "a bug", "variable": "counter_bug", "type": "word", "words": ["none", "server", "client"]}
    edit(folder / "roles/counter/system.yml", options={"bug": bug}, chain_episodes=False)
    # Test commands are no single requests, so they show no outage.
    edit(folder / "roles/counter/system.yml", longest_outage=None, single_points={})
    kill = {"type": "process", "action": "kill", "hold": True, "nodes": ["server"], "at": "5s", "for": "3s"}
    edit(
        folder / "scenarios/counter_killed.yml",
        duration="10s",
        conditions=[kill],
        recovery_wait="6s",
        excuse_starvation=False,
    )
    with cluster(folder, "counter"):
        yield folder


def run_counter(folder, status, bug="none", seed=1, **system):
    edit(folder / "roles/counter/system.yml", **{"load": None, "antithesis": False, "always": {}, **system})
    edit(folder / "scenarios/counter_killed.yml", options={"bug": bug}, seed=seed)
    return run(folder, "counter_killed", status)


def test_test_commands_keep_their_rules_and_correct_assertions_pass(counter):
    checks = run_counter(counter, 0, seed=SERIAL_SEED, antithesis="client")[1]
    assert {name for name, each in checks.items() if each["is_seen"]} == {
        *(f"main/{name} exits with 0" for name in COMMANDS[:-1]),
        "the server is sane", "the client is sane", "the server has restarted", "first has run",
        "a request has failed",
    }  # fmt: skip


def test_an_assertion_of_a_server_fails_the_run_although_the_server_is_killed_afterwards(counter):
    checks = run_counter(counter, 10, "server", antithesis="client")[1]
    assert failed(checks) == {"the server is sane"}
    assert '"count": 3' in checks["the server is sane"]["output"]


def test_the_assertions_and_the_status_of_test_commands_fail_the_run(counter):
    checks = run_counter(counter, 10, "client", antithesis="client")[1]
    assert failed(checks) == {"the client is sane", "main/finally_a exits with 0"}


def test_checks_that_cannot_ask_during_a_fault_pass_under_an_endless_load(counter):
    always = {
        "a": {"http": "http://server/"},
        "b": "curl -fsS server",
        "c": {"in": "server", "command": "sleep 2"},
    }
    checks = run_counter(
        counter,
        0,
        load={
            "command": "timeout 99 sh -c 'while :; do curl -s server; sleep 0.1; done' | cat",
            "endless": True,
        },
        always=always,
    )[1]
    assert [each["is_seen"] for each in checks.values()] == [True] * 3


def test_a_command_that_sends_nothing_is_no_load(counter):
    assert run_counter(counter, 11, load="sleep 1")[0]["load"]["ok"] > 0
    assert_judged(last_results(counter), "load", "unknown", doubt=Doubt.LITTLE_LOAD)


def test_a_command_that_never_ends_has_not_succeeded(counter):
    load = "while :; do curl -s server; sleep 0.1; done"
    assert run_counter(counter, 11, load=load)[0]["load"]["ok"] == 0
    assert_judged(last_results(counter), "load", "unknown", doubt=Doubt.LITTLE_LOAD)


def test_a_suite_that_fails_in_each_run_of_the_load_passes_if_it_succeeds_afterwards(counter):
    load = "test ${TESTBED_ID#*-} != 0 || timeout 11 sh -c 'while sleep 0.2; do curl -s server; done'"
    assert run_counter(counter, 0, load=load)[0]["load"]["ok"] == 1


def test_a_command_that_does_not_work_again_fails_the_run(counter):
    load = "test ! -e /tmp/broken && curl -fsS server || ! touch /tmp/broken"
    assert [each["kind"] for each in run_counter(counter, 10, load=load)[0]["recovery"]] == ["load fails"]
