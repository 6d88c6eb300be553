# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A Compose file becomes nodes and plans, or is refused by service and key."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.oci.installed import ROOT
from ansible_collections.foundation.testbed.plugins.module_utils.values import parse_node_name
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.description import RESERVED_NAMES
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.service_nodes import (
    remember_services,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.images.compose import node_name
from ansible_collections.foundation.testbed.plugins.plugin_utils.images.start_order import start_order
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.project.settings import HOSTS_ONLY
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.systems import read_system
from ansible_collections.foundation.testbed.tests.support.compose_files import convert, planned, write_compose
from ansible_collections.foundation.testbed.tests.support.own_files import read_inventory
from hypothesis import given
from hypothesis import strategies as st

pytestmark = pytest.mark.usefixtures("project")


def plan_of(**fault):
    write_compose()
    convert()
    return planned(**fault)


def test_the_log_errors_of_a_new_application_match_bugs_but_not_the_effects_of_faults():
    write_compose()
    convert(load="true")
    patterns = yaml.safe_load(Path("roles/own/system.yml").read_text())["log_errors"]
    bugs = [
        "panic: runtime error: index out of range [3] with length 3",
        "fatal error: concurrent map writes",
        "LOG:  server process (PID 71) was terminated by signal 11: Segmentation fault",
    ]
    effects = ["panic: dial tcp 10.0.0.2:5432: connection refused", "FATAL:  the database is starting up"]
    assert [line for line in bugs + effects if any(re.search(pattern, line) for pattern in patterns)] == bugs


def test_compose_resolves_variables_overrides_and_profiles():
    services = {
        "a": {
            "image": "oci:a",
            "command": "echo $$HOME ${WORD} '{{ x }}'",
            "env_file": "a.env",
            "ports": ["1:2"],
        },
        "b": {"image": "oci:b", "profiles": ["debug"]},
    }
    Path("compose.yaml").write_text(yaml.safe_dump({"services": services}))
    Path("compose.override.yaml").write_text("services: {a: {user: '7'}}")
    Path(".env").write_text("WORD=hello")
    Path("a.env").write_text("A=1")
    assert convert("compose.yaml") == ["compose.yaml: the testbed ignores ports"]
    (service,) = (each.container for each in read_system("own").containers.members.values())
    assert (service.command, service.environment, service.user) == (
        ["echo", "$HOME", "hello", "{{ x }}"],
        {"A": "1"},
        "7",
    )


@pytest.mark.parametrize(
    ("keys", "message"),
    [
        ({"privileged": True}, "privileged: is not supported"),
        ({"build": {"context": "."}}, "first run: docker compose"),
        ({"volumes": ["./logs:/run/logs"], "tmpfs": ["/run"]}, "outside of any tmpfs"),
        ({"volumes": ["/etc/passwd:/data"]}, "--copy-from"),
        ({"volumes": ["./link:/data"]}, "--copy-from"),
        ({"volumes": ["/dev/null:/data"]}, "a file or a folder"),
        ({"volumes": ["./hosts:/etc/hosts"]}, "does not provide itself"),
        ({"hostname": "a\nb"}, "a host name"),
        ({"depends_on": {"app": {"condition": "service_started"}}}, "a cycle"),
        ({"hostname": "localhost"}, "no other host"),
        ({"restart": "sometimes"}, "unless-stopped"),
    ],
)
def test_what_cannot_run_is_refused_by_service_and_key(keys, message):
    Path("link").symlink_to("/etc/passwd")
    write_compose(app=keys, main_db={"volumes": ["shared:/data", "./logs:/logs"]})
    with pytest.raises(InputError, match=rf"compose.json:\S* services\.\w+\.{next(iter(keys))}") as error:
        convert()
    assert message in str(error.value)


def test_a_path_outside_is_copied_with_consent():
    write_compose(app={"volumes": ["/etc/passwd:/data"]})
    convert(copy_from=["/etc/passwd"])
    assert read_system("own").containers.on("app").container.volumes[0].source == "/etc/passwd"


def test_a_changed_service_or_copied_file_changes_the_checksum_but_a_scenario_does_not():
    write_compose(app={"volumes": [".:/app"]})
    convert()
    checksums = [read_system("own").containers.checksum]
    for change in (Path("scenarios/new.yml").touch, Path("code").touch, write_compose):
        change()
        checksums.append(read_system("own").containers.checksum)
    assert checksums[0] == checksums[1] and len(set(checksums)) == 3


def test_a_fixed_address_displaces_a_host_and_heal_finds_it_after_any_edit(monkeypatch):
    def addresses():
        return {name: own["ansible_host"] for name, own in read_inventory(node_count=3)["hostvars"].items()}

    write_compose(main_db={"networks": {"n": {"ipv4_address": "10.0.0.2"}}})
    convert()
    before = addresses()
    assert before["main-db"] == "10.0.0.2" and len(set(before.values())) == 4
    remember_services(read_system("own"), Path("roles/own").resolve())
    monkeypatch.setenv(HOSTS_ONLY, "1")
    write_compose(added={"networks": {"n": {"ipv4_address": "10.9.9.9"}}})
    assert addresses() == before
    Path("compose.json").write_text("{")
    assert addresses() == before


def test_clients_talk_to_the_application_and_faults_spare_the_job():
    plan = plan_of(type="process", action="kill", nodes="all")
    assert (list(plan["monitor"]["endpoints"]), plan["backends"]) == (["app"], ["main-db", "migrate"])
    assert plan["jobs"] == ["migrate"]
    assert plan["faults"][0]["targets"] == plan["logs"]["nodes"] == ["app", "main-db"]


def test_a_name_fault_covers_all_names_of_a_service():
    fault = plan_of(type="name_service", action="nothing", names=["main-db"], nodes=["app"])["faults"][0]
    assert set(fault["nodes"]["app"]["names"]) == {"main-db", "main_db", "pg"}


def test_the_path_of_a_fault_is_one_in_the_container():
    fault = plan_of(type="storage", action="read_only", path="/usr/data", nodes=["app"])["faults"][0]
    assert fault["nodes"]["app"]["path"] == f"{ROOT}/usr/data"


def test_a_disk_fault_cannot_reach_a_tmpfs():
    with pytest.raises(InputError, match="unlike /run"):
        plan_of(type="disk_fill", target=90, path="/run/x", nodes=["main-db"])


@given(st.text("aB1_.-", min_size=1, max_size=63) | st.sampled_from([*RESERVED_NAMES, "own", "observer1"]))
def test_every_service_gets_a_name_that_a_node_may_have(service):
    assert parse_node_name(node_name(service, "own")) not in (*RESERVED_NAMES, "own", "observer1")


@given(st.lists(st.dictionaries(st.integers(0, 7), st.booleans()), min_size=1, max_size=8))
def test_each_service_starts_once_and_after_what_it_needs(drawn):
    needs = {
        str(-n): {str(-other): waits for other, waits in own.items() if other < n}
        for n, own in enumerate(drawn)
    }
    done = {"start": [], "wait": []}
    for verb, names in start_order(needs, ["0"]):
        for name in names:
            before = needs[name] if verb == "start" else {name: False}
            assert all(other in done["wait" if waits else "start"] for other, waits in before.items())
        done[verb] += names
    assert sorted(done["start"]) == sorted(needs) and "0" in done["wait"]


def test_a_peer_starts_before_the_wait_for_a_member_that_needs_it():
    steps = start_order({"first": {}, "peer": {"first": False}, "app": {"first": True}}, [])
    assert [names for _verb, names in steps] == [["first"], ["peer"], ["first"], ["app"]]


def test_a_job_starts_before_the_wait_for_a_server_that_it_may_set_up():
    needs = {"db": {}, "other": {}, "app": {"db": True}, "init": {"other": True, "db": False}}
    steps = list(start_order(needs, ["init"]))
    assert steps.index(("start", ["init"])) < steps.index(("wait", ["db"]))
