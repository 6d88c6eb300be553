# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A unit that stays down gets a cause only if the facts show it, and a remedy only if that is safe."""

from __future__ import annotations

import subprocess

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent.unit_facts import shipped_lines
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.diagnosis import Remedy, Topic
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.remedies.restart_policy import (
    restarts_after,
)
from ansible_collections.foundation.testbed.tests.support.scenes import (
    DROP_IN,
    KILLED,
    NGINX,
    REBOOT,
    after_crash,
    diagnosis_of,
)
from hypothesis import given
from hypothesis import strategies as st

pytestmark = pytest.mark.usefixtures("project")


def after_boot(**keys):
    ledger = [{"event": "unhealthy", "node": "web1", "abandoned": [NGINX]}]
    return diagnosis_of(REBOOT, "server down", ledger=ledger, **keys)


@pytest.mark.parametrize(("folder", "is_script"), [("/run/systemd/generator.late", True), ("/lib", False)])
def test_a_crash_that_systemd_has_not_seen_is_explained_by_an_init_script(folder, is_script):
    found = after_crash(exits=[], nginx={"Restart": "no", "FragmentPath": f"{folder}/nginx.service"})
    assert ("/etc/init.d" in found.why[0], found.remedy) == (is_script, None)


def test_a_missing_restart_policy_names_its_setting_its_template_and_a_remedy_for_the_whole_tier():
    found = after_crash(nginx={"Restart": "no"})
    assert found.why == ["systemd does not restart nginx after a crash (Restart=no)."]
    assert found.where == [f"web.yml:2 wrote {DROP_IN} from own.j2"]
    assert (found.remedy.settings, found.remedy.hosts) == (["Restart=on-failure"], ["web1", "web2"])


@pytest.mark.parametrize(
    "keys",
    [
        {"nginx": {"Restart": "on-failure"}},
        {"nginx": {"Restart": ""}},
        {"nginx": {"Restart": "no"}, "exits": []},
        {"nginx": {"Restart": "no"}, "exits": [KILLED | {"asked": True}]},
        {"nginx": {"Restart": "no"}, "exits": [KILLED | {"at_s": 15}]},
        {"nginx": {"Restart": "no"}, "system": {"managed": ["nginx"]}},
    ],
)
def test_the_restart_policy_is_not_blamed_without_proof_or_under_a_cluster_manager(keys):
    found = after_crash(**keys)
    assert (found.cause, found.remedy, found.why[0]) == ("", None, "Seen.")


def test_a_killed_unit_has_crashed_even_if_its_failing_stop_command_gives_the_result():
    found = after_crash(nginx={"Restart": "no"}, exits=[KILLED | {"result": "exit-code"}])
    assert found == after_crash(nginx={"Restart": "no"})


def test_a_clean_exit_needs_restart_always_and_an_excluded_status_needs_its_exclusion_lifted():
    clean = after_crash(exits=[{"result": "success"}], nginx={"Restart": "on-failure"})
    exited = {"code": "exited", "status": 68, "result": "exit-code"}
    excluded = after_crash(exits=[exited], nginx={"RestartPreventExitStatus": "1 68"})
    assert "has taken the crash" in clean.why[0]
    assert "after a clean exit (Restart=on-failure)" in clean.why[-1]
    assert "status 68 (RestartPreventExitStatus=68)" in excluded.why[-1]
    assert (clean.remedy.settings[0], excluded.remedy.settings[0]) == (
        "Restart=always",
        "RestartPreventExitStatus=",
    )


@given(st.sampled_from(["success", "exit-code", "signal", "core-dump", "timeout", "watchdog", "oom-kill"]))
def test_each_restart_policy_covers_all_that_a_narrower_one_does(result):
    covered = [
        restarts_after(policy, result) for policy in ("no", "on-abort", "on-abnormal", "on-failure", "always")
    ]
    assert covered == sorted(covered)
    assert restarts_after("on-success", result) != restarts_after("on-failure", result)


def test_a_unit_is_called_not_enabled_only_if_nothing_has_started_it_since_the_boot():
    disabled = {"UnitFileState": "disabled", "InactiveExitTimestampMonotonic": "0"}
    found = after_boot(nginx=disabled)
    assert (found.topic, found.where, found.remedy.settings) == (
        Topic.NOT_ENABLED,
        ["web.yml:4 disabled nginx"],
        [],
    )
    assert after_boot(nginx=disabled | {"UnitFileState": "static"}).remedy is None
    assert after_boot(nginx=disabled | {"InactiveExitTimestampMonotonic": "5"}).cause == ""
    assert after_boot(nginx=disabled | {"UnitFileState": "enabled"}).cause == ""


def test_a_missing_folder_comes_before_the_start_limit_that_it_leads_to():
    gave_up = "nginx.service: Start request repeated too quickly."
    found = after_boot(log=['[emerg] open() "/run/shop/pid" failed', gave_up])
    assert (found.topic, found.where) == (Topic.RUN_FOLDER, ["web.yml:3 created /var/run/shop"])
    assert found.remedy.settings[0] == "RuntimeDirectory=shop"
    other = after_boot(log=["starting", '[emerg] open() "/run/lock/pid" failed', gave_up])
    assert (other.topic, other.log) == (
        Topic.START_LIMIT,
        'nginx on web1: [emerg] open() "/run/lock/pid" failed',
    )


def test_the_first_error_comes_with_the_next_line_of_its_own_program():
    log = [
        "ready",
        "Traceback (most recent call last):",
        "check failed",
        "nginx.service: Failed.",
        "giving up",
        "bye",
    ]
    assert after_boot(log=log).log == "nginx on web1: check failed | giving up"


def test_a_dependent_gets_a_remedy_in_the_unit_that_it_needs():
    keys = {
        "system": {"units": {"lb": ["haproxy"], "web": ["nginx", "php"], "cache": ["redis"]}},
        "subject": NGINX,
        "ledger": [{"event": "revert", "node": "web1", "fault": "one", "left_down": [NGINX]}],
        "exits": [{"result": "success", "asked": True}],
    }
    stop = {"type": "process", "action": "terminate", "hold": True, "unit": "php", "nodes": ["web1"]}
    found = diagnosis_of(stop, "server down", nginx={"Requires": "a.target php.service"}, **keys)
    assert "(Requires=php.service)" in found.why[0]
    assert (found.remedy.unit, found.remedy.settings) == ("php.service", [f"Wants={NGINX}"])
    assert diagnosis_of(stop, "server down", nginx={"Requires": "a.target"}, **keys).cause == ""
    pacemaker = {"Id": "pacemaker.service", "Requires": "php.service"}
    assert diagnosis_of(stop, "server down", nginx=pacemaker, **keys).remedy is None


EXITED = {"code": "exited", "status": 1, "result": "exit-code"}
GAVE_UP = ["nginx.service: Start request repeated too quickly."]


def shipping(*lines, path="/lib/systemd/system/nginx.service", **properties):
    return {"Restart": "no", "RestartUSec": "100ms", "shipped": {path: lines}, **properties}


@pytest.mark.parametrize(
    ("pause", "is_raised"),
    [("0", True), ("100ms", True), ("1.500ms", True), ("1s", False), ("5s", False), ("1min 500ms", False),
     ("infinity", False), ("", False)],
)  # fmt: skip
def test_a_remedy_never_shortens_the_pause_before_a_restart(pause, is_raised):
    not_restarted = after_crash(nginx={"Restart": "no", "RestartUSec": pause}, exits=[EXITED])
    at_limit = after_crash(nginx={"RestartUSec": pause}, log=GAVE_UP)
    for found in (not_restarted, at_limit):
        assert ("RestartSec=1" in found.remedy.settings) == is_raised


@pytest.mark.parametrize("unit", ["postgresql@16-shop.service", "corosync.service", "pacemaker.service"])
def test_a_unit_that_must_not_restart_gets_the_reason_instead_of_a_remedy(unit):
    not_restarted = after_crash(nginx={"Id": unit, "Restart": "no"})
    at_limit = after_crash(nginx={"Id": unit}, log=[f"{unit}: Start request repeated too quickly."])
    assert (not_restarted.topic, at_limit.topic) == (Topic.NOT_RESTARTED, Topic.START_LIMIT)
    for found in (not_restarted, at_limit):
        assert (found.remedy, "on purpose" in found.objection) == (None, True)


def test_a_unit_that_must_not_restart_can_still_be_enabled():
    unit = {"Id": "corosync.service", "UnitFileState": "disabled", "InactiveExitTimestampMonotonic": "0"}
    assert after_boot(nginx=shipping("Restart=no", **unit)).remedy.name == "enable"


@pytest.mark.parametrize("line", ["Restart=no", "Restart = no", "#Restart=on-failure", "# Restart=always"])
def test_any_package_that_turns_restarts_off_is_respected_but_not_a_unit_that_a_task_wrote(line):
    found = after_crash(nginx=shipping(line))
    assert (found.remedy, "on purpose" in found.objection) == (None, True)
    assert after_crash(nginx=shipping(line, path="/lib/systemd/system/own.service")).remedy


def test_a_remedy_lists_those_settings_of_the_package_that_it_overrides():
    lines = ["#Restart=always", "Restart=on-abort", "RestartSec=5s", "StartLimitBurst=3"]
    found = after_crash(nginx=shipping(*lines, RestartUSec="5s"), exits=[EXITED])
    assert found.remedy.overrides == ["Restart=on-abort", "StartLimitBurst=3"]
    assert after_crash(nginx=shipping("Restart=on-failure", "StartLimitBurst=3")).remedy.overrides == []


def test_any_text_in_the_file_of_a_package_gives_a_remedy_that_can_be_stored():
    remedy = after_crash(nginx=shipping("Restart={{ a }}\u2028" + "b" * 300)).remedy
    assert remedy.overrides and Remedy.model_validate_json(remedy.model_dump_json()) == remedy


def test_a_unit_with_a_hostile_name_gets_no_remedy():
    assert after_crash(nginx={"Restart": "no", "Id": "{{ lookup('pipe', 'id') }}"}).remedy is None


@pytest.fixture(scope="module")
def debian_units(tmp_path_factory):
    """Return the folder with the unit files of some real packages, which are unpacked but not installed."""
    root = tmp_path_factory.mktemp("packages")
    packages = ["postgresql-common", "corosync", "pacemaker", "patroni", "mariadb-server", "nginx-common"]
    subprocess.run(["apt-get", "download", *packages], cwd=root, capture_output=True, check=True)
    for package in root.glob("*.deb"):
        subprocess.run(["dpkg-deb", "--extract", package, root], check=True)
    return next(root.glob("**/lib/systemd/system"))


def of_package(folder, file, **properties):
    return shipping(*shipped_lines(folder / file), **properties)


@pytest.mark.slow
@pytest.mark.parametrize("file", ["postgresql@.service", "corosync.service", "patroni@.service"])
def test_debians_files_alone_show_that_these_units_must_not_restart(debian_units, file):
    found = after_crash(nginx=of_package(debian_units, file))
    assert (found.remedy, "its unit file has Restart=" in found.objection) == (None, True)


@pytest.mark.slow
def test_debians_pacemaker_sets_its_own_start_limit(debian_units):
    found = after_crash(nginx=of_package(debian_units, "pacemaker.service"), log=GAVE_UP)
    assert any(setting.startswith("StartLimit") for setting in found.remedy.overrides)


@pytest.mark.slow
def test_debians_mariadb_keeps_its_pause_and_gets_a_warning_but_its_nginx_gets_none(debian_units):
    mariadb = of_package(debian_units, "mariadb.service", Restart="on-abnormal", RestartUSec="5s")
    remedy = after_crash(nginx=mariadb, exits=[EXITED]).remedy
    assert "RestartSec=5s" in shipped_lines(debian_units / "mariadb.service")
    assert (remedy.service_settings, remedy.overrides) == (["Restart=on-failure"], ["Restart=on-abnormal"])
    assert after_crash(nginx=of_package(debian_units, "nginx.service")).remedy.overrides == []
