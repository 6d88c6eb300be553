# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A diagnosis names a cause only if the facts show it, and else says what was seen."""

from __future__ import annotations

import subprocess
from dataclasses import replace

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent.unit_facts import shipped_lines
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis import places
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.diagnosis import Remedy, Topic
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.failures import diagnose
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.lasting import lasted
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.remedies.restart_policy import (
    restarts_after,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.request_path import (
    LOAD,
    Hop,
    last_first,
    reached_from,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.scene import Scene
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import parse_model
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.compiler import compile_plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.exits import Exit, NodeExits
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.host_facts import (
    HostFacts,
    UnitFacts,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import (
    LATE_RETURN,
    LOAD_FAILS,
    Judgement,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.log_lines import LogLine
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.log_message import level_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.origins import Origin
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.outage import (
    Holding,
    Outage,
    ServingAgain,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan import Plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.playbook_runs import (
    PlaybookRun,
    RunTask,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.read_back import Loss
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.rehearsal import Rehearsal
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import JudgedFault, Results
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import RunRecords
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.site_map import RunMaps
from ansible_collections.foundation.testbed.plugins.plugin_utils.scenario.scenario import Scenario
from ansible_collections.foundation.testbed.tests.support.simulated_site import FLOATING, site
from ansible_collections.foundation.testbed.tests.support.site_maps import listener, request, site_map
from hypothesis import given
from hypothesis import strategies as st

pytestmark = pytest.mark.usefixtures("project")
NGINX = "nginx.service"
DROP_IN = "/etc/systemd/system/nginx.service.d/own.conf"
ORIGINS = [
    Origin(host="web1", verb="installed", name="nginx", place="web.yml:1"),
    Origin(host="web1", verb="wrote", name=DROP_IN, place="web.yml:2", source="own.j2"),
    Origin(host="web1", verb="wrote", name="/usr/lib/systemd/system/own.service", place="web.yml:5"),
    Origin(host="web1", verb="created", name="/var/run/shop", place="web.yml:3"),
    Origin(host="web1", verb="disabled", name="nginx", place="web.yml:4"),
    *(
        Origin(host=host, verb="wrote", name=name, place=f"lb.yml:{line}")
        for host in ("lb1", "lb2")
        for line, name in enumerate(["/opt/switch", "/etc/keepalived/a.conf", "/etc/haproxy/a.cfg"], 1)
    ),
]
CRASH = {"type": "process", "action": "kill", "unit": "nginx", "nodes": ["web1"]}
REBOOT = {"type": "power", "action": "reboot", "nodes": ["web1"]}
KILLED = {"code": "killed", "status": 9, "result": "signal"}
UNTIL_HEAL = Outage(from_s=2, to_s=12, proved_s=10, during=["one"], until_heal=True)


def pause(unit, node):
    return {"type": "process", "action": "pause", "unit": unit, "nodes": [node]}


def scene(fault, kind, *, subject="own", nodes=("web1",), system=None, **parts):
    """Return a failed run with one fault from 2 to 12 s. `nginx` has the properties of that unit on web1."""
    condition = {"id": "one", "at": "2s", "for": "10s", **fault}
    scenario = {"name": "run", "system": "own", "duration": "20s", "conditions": [condition]}
    plan = Plan.model_validate(compile_plan("run", parse_model(Scenario, scenario, ""), site(**system or {})))
    judged = JudgedFault(id="one", type=fault["type"], targets=[], proved=True)
    judged.stayed_down = parts.get("stayed_down", {})
    failure = Judgement(verdict="fail", kinds=[kind], subject=subject, nodes=list(nodes), summary="Seen.")
    failure.at_s = parts.get("at_s")
    lists = {key: parts.get(key, []) for key in ("outages", "holdings", "losses")}
    results = Results(run="", scenario="", verdict="fail", judgements=[failure], faults=[judged], **lists)
    exits = [
        Exit(**{"unit": NGINX, "id": NGINX, "at_s": 3, "wall_ns": 0, "asked": False} | one)
        for one in parts.get("exits", [])
    ]
    flows = [
        request("load", "lb1/haproxy").model_copy(update={"via": FLOATING}),
        *(request("lb1/haproxy", f"{host}/nginx") for host in ("web1", "web2")),
        request("web1/nginx", "cache1/redis", "6379"),
    ]
    listeners = [listener(f"{host}/haproxy", "80") for host in parts.get("listening", ["lb1", "lb2"])]
    known = site_map(plan.site.peer_groups, flows, listeners)
    records = RunRecords(
        plan=plan,
        ledger=parts.get("ledger", []),
        exits={"web1": NodeExits(exits=exits, oom_kills=[], unrecorded=[])},
        operations=[
            operation(number, number % parts.get("fails_every", 1) == 0, parts.get("error", "status 503"))
            for number in range(20, 200)
        ],
        maps=RunMaps(baseline=known, before=known),
    )
    nginx = {"Id": NGINX, "Restart": "always", "DropInPaths": DROP_IN, **parts.get("nginx", {})}
    web1 = next(node.address for node in plan.nodes if node.name == "web1")
    mentions = {FLOATING: ["/opt/switch", "/etc/keepalived/a.conf"], web1: ["/etc/haproxy/a.cfg"]}
    facts = dict.fromkeys(["lb1", "lb2"], HostFacts(mentions=mentions))
    facts["web1"] = HostFacts(units={NGINX: nginx}, run_folders=["lock"])
    lines = [LogLine(3.0, "web1", text, level_of(text)) for text in parts.get("log", [])]

    def log_of(node, unit):
        journal = parts.get("journals", {}).get(f"{node}/{unit.removesuffix('.service')}", [])
        own = [LogLine(at_s, node, text, level_of(text)) for at_s, text in journal]
        return own or (lines if node == "web1" else [])

    return Scene(plan, results, records, known, facts, parts.get("origins", ORIGINS), log_of)


def operation(number, has_failed, error):
    at_ns = number * 10**8
    end = ("fail", error) if has_failed else ("ok", None)
    return Operation("g", number, 0, "c", "run", "", None, at_ns, at_ns + 1000, at_ns, None, *end, "main")


def diagnosis_of(fault, kind, **keys):
    return diagnose(scene(fault, kind, **keys), [kind]).get(kind)


def after_crash(**keys):
    keys = {"exits": [KILLED], **keys}
    return diagnosis_of(CRASH, "not restarted", subject=NGINX, stayed_down={"web1": [NGINX]}, **keys)


def after_boot(**keys):
    ledger = [{"event": "unhealthy", "node": "web1", "abandoned": [NGINX]}]
    return diagnosis_of(REBOOT, "server down", ledger=ledger, **keys)


def holding(node, from_s=0, to_s=20):
    return Holding(address=FLOATING, node=node, from_s=from_s, to_s=to_s)


@pytest.mark.parametrize(("folder", "is_script"), [("/run/systemd/generator.late", True), ("/lib", False)])
def test_a_crash_that_systemd_has_not_seen_is_explained_by_an_init_script(folder, is_script):
    found = after_crash(exits=[], nginx={"Restart": "no", "FragmentPath": f"{folder}/nginx.service"})
    assert ("/etc/init.d" in found.why[0], found.remedy) == (is_script, None)


def test_requests_that_fail_after_a_replacement_are_blamed_on_the_new_host_and_its_server():
    replacing = {"type": "action", "name": "rehearse_replacement", "nodes": ["lb1"]}
    failed = scene(replacing, LOAD_FAILS, outages=[UNTIL_HEAL])
    failed.results.rehearsal = Rehearsal(fault="one", from_s=2, to_s=12, replaced_s=3)
    found = diagnose(failed, [LOAD_FAILS])[LOAD_FAILS]
    assert (found.title, found.where) == ("The new lb1 does not serve", ["lb.yml:3 wrote /etc/haproxy/a.cfg"])
    assert "status 503" in found.why[1]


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


def of_balancer(holdings, outage=UNTIL_HEAL, unit="haproxy", **keys):
    return diagnosis_of(pause(unit, "lb1"), "outage", outages=[outage], holdings=holdings, **keys)


def test_an_address_that_stays_leads_to_the_files_that_name_it():
    found = of_balancer([holding("lb1")])
    assert found.why == [
        f"lb1 kept {FLOATING} while haproxy on lb1 was paused, and no other host took it.",
        "All requests failed for at least 10.0 s (status 503).",
    ]
    assert [line.split()[2] for line in found.where] == ["/etc/keepalived/a.conf,", "/opt/switch,"]
    assert f"lb1 lost {FLOATING}" in of_balancer([holding("lb1", to_s=4)]).why[0]


def test_an_address_is_not_blamed_if_the_fault_hit_no_entrance_or_it_moved_in_time():
    moved = [holding("lb1", to_s=3), holding("lb2", 3)]
    ended = UNTIL_HEAL.model_copy(update={"until_heal": False, "to_s": 9})
    for found in (
        of_balancer([holding("lb2")]),
        of_balancer([holding("lb1")], unit="keepalived"),
        of_balancer(moved, ended),
    ):
        assert (found.cause, FLOATING in " ".join([found.title, *found.where])) == ("", False)


def test_a_takeover_that_does_not_help_says_what_sets_the_new_holder_apart():
    moved = [holding("lb1", to_s=3), holding("lb2", 3)]
    assert of_balancer(moved).why[0] == f"lb2 took {FLOATING} over after 1.0 s."
    assert (
        "nothing listened on its port 80" in of_balancer(moved, unit="keepalived", listening=["lb1"]).why[0]
    )
    assert "already taken and released" in of_balancer([holding("lb2", to_s=1), *moved]).why[0]


def test_a_cut_is_aimed_at_the_host_that_it_leaves_alone():
    cut = {"type": "partition", "shape": "alone", "clients": "cut", "nodes": ["lb1"]}
    found = diagnosis_of(
        cut, "outage", outages=[UNTIL_HEAL], holdings=[holding("lb1"), holding("lb2", 3, 12)]
    )
    assert found.topic == Topic.BAD_TAKEOVER


def test_a_share_of_failing_requests_leads_to_the_balancer_and_all_of_them_do_not():
    found = diagnosis_of(pause("nginx", "web1"), "outage", outages=[UNTIL_HEAL], fails_every=2)
    assert found.why == [
        "haproxy spreads the requests over nginx on web1 and web2.",
        "While nginx on web1 was paused, 50 % of the requests failed for at least 10.0 s (status 503).",
    ]
    assert found.where[0].startswith("lb.yml:3 ")
    assert diagnosis_of(pause("nginx", "web1"), "outage", outages=[UNTIL_HEAL]).cause == ""


def test_the_share_counts_both_kinds_of_connections_of_a_load():
    system = {"load": {"url": f"http://{FLOATING}/", "connections": "both"}}
    outage = UNTIL_HEAL.model_copy(update={"load": "new connections"})
    failed = scene(pause("nginx", "web1"), "outage", outages=[outage], fails_every=2, system=system)
    new, kept = sorted(failed.plan.load, key=lambda part: part.keeps_connections)
    failed.records.operations = [
        replace(one, client=(kept if one.answered else new).clients[0].name)
        for one in failed.records.operations
    ]
    assert "50 % of the requests failed" in diagnose(failed, ["outage"])["outage"].why[1]


def test_an_outage_that_lasts_because_a_unit_stays_down_has_the_cause_of_that():
    keys = {"stayed_down": {"web1": [NGINX]}, "exits": [KILLED], "nginx": {"Restart": "no"}}
    found = diagnosis_of(CRASH, "outage", outages=[UNTIL_HEAL], **keys)
    assert found.cause == after_crash(nginx={"Restart": "no"}).cause
    ended = UNTIL_HEAL.model_copy(update={"until_heal": False})
    assert diagnosis_of(CRASH, "outage", outages=[ended], **keys).remedy is None


def test_a_single_host_is_named_and_an_outage_before_the_fault_is_not_put_down_to_it():
    fault = pause("redis", "cache1")
    assert diagnosis_of(fault, "outage", outages=[UNTIL_HEAL]).topic == Topic.SINGLE_HOST
    early = UNTIL_HEAL.model_copy(update={"began_before": True})
    assert diagnosis_of(fault, "outage", outages=[early]).topic is None


@pytest.mark.parametrize(
    ("from_s", "to_s", "words"),
    [
        (1.0, 1.9, "in the last 1.0 s before the fault"),
        (4, 6, "from 2.0 to 4.0 s after"),
        (1, 6, "of the run"),
    ],
)
def test_lost_writes_are_placed_before_or_in_the_fault(from_s, to_s, words):
    losses = [Loss(count=7, from_s=from_s, to_s=to_s)]
    assert words in diagnosis_of(pause("redis", "cache1"), "lost writes", losses=losses).why[0]


def test_two_holders_before_any_fault_are_said_to_need_none():
    keys = {"subject": FLOATING, "nodes": ["lb1", "lb2"]}
    early, late = (diagnosis_of(CRASH, "two holders", at_s=at_s, **keys) for at_s in (0.0, 13.0))
    assert (early.why[1], early.cause) == ("No fault was needed for that.", late.cause)
    assert late.why[1] != early.why[1]


LONG = Outage(from_s=2, to_s=20, proved_s=18, during=["one"], until_end=True)
LONG_AFTER_HEAL = LONG.model_copy(update={"until_heal": True})
ENDED = Outage(from_s=2, to_s=11, proved_s=9, during=["one"])
MOVED = [holding("lb1", to_s=3), holding("lb2", 3)]
STAYED_DOWN = {"stayed_down": {"web1": [NGINX]}, "exits": [KILLED], "nginx": {"Restart": "no"}}
TIMEOUT = "no answer within 2 s"


def after_kill(unit, node, started_s, outage=LONG, journals=None, **keys):
    """Return the diagnosis of an outage after a crash that systemd has repaired."""
    journals = {f"{node}/{unit}": [(started_s, f"Started {unit}.service - A server.")], **(journals or {})}
    fault = {**CRASH, "unit": unit, "nodes": [node]}
    return diagnosis_of(fault, "outage", outages=[outage], journals=journals, **keys)


def test_an_address_that_stays_is_the_cause_only_while_its_holder_does_not_serve():
    stays = {"holdings": [holding("lb1")]}
    assert after_kill("haproxy", "lb1", 19, **stays).topic == Topic.ADDRESS_STAYS
    assert after_kill("haproxy", "lb1", 4.5, error="Connection refused", **stays).topic == Topic.ADDRESS_STAYS
    assert after_kill("haproxy", "lb1", 4.5, holdings=[holding("lb1", to_s=3)]).topic == Topic.ADDRESS_STAYS
    found = after_kill("haproxy", "lb1", 4.5, **stays)
    assert (found.cause, found.topic) == ("", None)
    assert found.why == [
        "haproxy on lb1 was running after 2.5 s.",
        "All requests failed for at least 18.0 s (status 503).",
        "No unit on the request path logged an error then.",
        "The requests got answers, and their next hop is nginx.",
    ]
    assert found.where == [f"web.yml:2 wrote {DROP_IN} from own.j2", "lb.yml:3 wrote /etc/haproxy/a.cfg"]


def test_the_last_hop_that_has_failed_is_quoted_also_on_a_standby():
    journals = {"lb2/haproxy": [(5, "[ALERT] no server")], "lb1/keepalived": [(3, "ERROR: off the path")]}
    found = after_kill("haproxy", "lb1", 4.5, journals=journals)
    assert (found.log, found.where) == (
        "haproxy on lb2: [ALERT] no server",
        ["lb.yml:3 wrote /etc/haproxy/a.cfg"],
    )
    journals["web2/nginx"] = [(6, "[error] upstream timed out")]
    assert after_kill("haproxy", "lb1", 4.5, journals=journals).log.startswith("nginx on web2: ")
    journals["cache1/redis"] = [(7, "ERROR: read only")]
    assert after_kill("haproxy", "lb1", 4.5, journals=journals).log == "redis on cache1: ERROR: read only"


def test_a_request_is_followed_through_short_connections_and_a_balancer_that_it_passes_twice():
    journals = {"lb1/haproxy": [(4.5, "Started haproxy.service.")]}
    failed = scene(
        {**CRASH, "unit": "haproxy", "nodes": ["lb1"]}, "outage", outages=[LONG], journals=journals
    )
    failed.site_map.flows[1:] = [
        request("lb1/haproxy", "cache1/redis", "6379"),
        request("lb1/", "web1/nginx"),
        request("web1/nginx", "lb1/haproxy", "6379"),
    ]
    assert "web.yml" in diagnose(failed, ["outage"])["outage"].where[0]
    journals["lb1/haproxy"].append((5, "[WARNING] Server redis/cache1 is DOWN"))
    assert diagnose(failed, ["outage"])["outage"].log.endswith("is DOWN")
    journals["web1/nginx"] = [(6, "[error] no answer from the cache")]
    assert diagnose(failed, ["outage"])["outage"].log.startswith("nginx on web1")


def test_a_hop_has_not_failed_for_what_it_logs_anyway_or_after_the_outage():
    journals = {
        "cache1/redis": [(1, "WARNING: 5 slow keys"), (7, "WARNING: 6 slow keys"), (15, "ERROR: late")]
    }
    assert after_kill("haproxy", "lb1", 2.5, ENDED, journals).log == ""


def test_a_failover_is_called_slow_only_if_the_outage_ended_with_it():
    late = [holding("lb1", to_s=10), holding("lb2", 10)]
    assert of_balancer(late, ENDED).title == "A failover takes too long"
    assert of_balancer(MOVED, ENDED).why[0] == f"lb2 had taken {FLOATING} over after 1.0 s."
    assert of_balancer(MOVED, ENDED).topic is None


def test_a_standby_is_not_blamed_for_what_fails_behind_it():
    once = {"web1/nginx": [(3, "[error] connection reset")]}
    throughout = {"web1/nginx": [(at_s, "[error] no worker is free") for at_s in range(3, 20)]}
    assert of_balancer(MOVED, LONG_AFTER_HEAL, error=TIMEOUT, journals=once).topic == Topic.BAD_TAKEOVER
    for found in (
        of_balancer(MOVED, LONG_AFTER_HEAL, error=TIMEOUT, journals=throughout),
        of_balancer(MOVED, LONG_AFTER_HEAL),
        of_balancer(MOVED, journals=once),
        of_balancer([holding("lb1", to_s=3), holding("lb2", 3, 5), holding("lb1", 5)], error=TIMEOUT),
    ):
        assert (found.cause, found.topic) == ("", None)


def test_a_backend_or_a_single_host_that_is_back_early_is_not_the_cause():
    assert after_kill("nginx", "web1", 19, fails_every=2).topic == Topic.SHARE_FAILS
    assert after_kill("nginx", "web1", 3, fails_every=2).cause == ""
    assert after_kill("redis", "cache1", 19).topic == Topic.SINGLE_HOST
    assert after_kill("redis", "cache1", 3).cause == ""
    assert diagnosis_of(pause("redis", "cache1"), "outage", outages=[LONG_AFTER_HEAL]).cause == ""


def test_a_host_is_out_until_its_units_have_started_after_the_boot():
    def after_reboot(started_s):
        journals = {"cache1/redis": [(started_s, "Started redis.service.")]}
        return diagnosis_of({**REBOOT, "nodes": ["cache1"]}, "outage", outages=[LONG], journals=journals)

    assert (after_reboot(18).topic, after_reboot(6).topic) == (Topic.SINGLE_HOST, None)
    assert after_reboot(25).topic == Topic.SINGLE_HOST


def test_a_unit_that_stays_down_does_not_explain_an_outage_that_came_first_or_outlasts_the_heal():
    died_late = STAYED_DOWN | {"exits": [KILLED | {"at_s": 10}]}
    assert diagnosis_of(CRASH, "outage", outages=[UNTIL_HEAL], **STAYED_DOWN).remedy
    assert diagnosis_of(CRASH, "outage", outages=[UNTIL_HEAL], **died_late).remedy is None
    assert diagnosis_of(CRASH, "outage", outages=[LONG_AFTER_HEAL], **STAYED_DOWN).remedy is None
    short = UNTIL_HEAL.model_copy(update={"from_s": 11.5})
    earlier = ENDED.model_copy(update={"to_s": 8})
    assert diagnosis_of(CRASH, "outage", outages=[earlier, short], **STAYED_DOWN).remedy is None


@pytest.mark.parametrize(
    ("to_s", "topic"), [(12.5, Topic.NOT_RESTARTED), (9, Topic.TWO_HOLDERS), (20, Topic.TWO_HOLDERS)]
)
def test_a_unit_that_stays_down_explains_two_holders_only_if_its_start_ends_that(to_s, topic):
    holdings = [holding("web1", to_s=to_s), holding("web2", 3)]
    keys = {"subject": FLOATING, "nodes": ["web1", "web2"], "at_s": 3, "holdings": holdings}
    assert diagnosis_of(CRASH, "two holders", **keys, **STAYED_DOWN).topic == topic


@pytest.mark.parametrize(
    ("both_from_s", "both_to_s", "topic"),
    [(12, 20, Topic.TWO_HOLDERS), (12, 16, Topic.SLOW_FAILOVER), (19, 20, Topic.SLOW_FAILOVER)],
)
def test_requests_that_still_fail_are_explained_by_the_last_outage(both_from_s, both_to_s, topic):
    last = Outage(from_s=15, to_s=20, proved_s=5, after="one", until_end=True)
    holdings = [holding("lb1", to_s=2), holding("lb2", 11), holding("lb1", both_from_s, both_to_s)]
    found = diagnosis_of(pause("haproxy", "lb1"), LOAD_FAILS, outages=[ENDED, last], holdings=holdings)
    assert found.topic == topic
    assert "at least 5.0 s" in found.why[1]


@given(st.floats(0.1, 300), st.floats(0, 400), st.floats(0, 100))
def test_a_cause_explains_an_outage_that_it_outlasts_and_never_one_of_over_twice_its_length(
    outage_s, cause_s, more_s
):
    is_named = lasted(0, outage_s, cause_s)
    assert is_named or cause_s < outage_s
    assert not is_named or 2 * cause_s >= outage_s - 1e-9
    assert not is_named or lasted(0, outage_s, cause_s + more_s)


HOPS = st.sampled_from([Hop(unit, ("a",)) for unit in "abcde"])


@given(st.dictionaries(HOPS | st.just(LOAD), st.lists(HOPS, unique=True)))
def test_a_hop_comes_before_its_callers_unless_it_calls_them_too(calls):
    order = last_first(calls)
    for place, hop in enumerate(order):
        for later in set(order[place:]).intersection(reached_from(hop, calls)):
            assert hop in reached_from(later, calls)


def test_where_names_the_likeliest_of_at_most_three_tasks_first():
    files = ["redis.crt", "users.acl", "redis.conf", "sentinel.conf"]
    origins = [Origin(host="lb1", verb="wrote", name=f"/etc/redis/{name}", place="a:1") for name in files]
    failed = scene(CRASH, "outage", origins=[*origins, *reversed(ORIGINS)])
    failed.facts["lb1"].mentions[FLOATING].append("/etc/haproxy/a.cfg")
    of_server = places.of_configuration(failed, "lb1", "redis-server.service")
    assert [line.rpartition("/")[2] for line in of_server] == ["redis.conf", "users.acl", "sentinel.conf"]
    assert places.of_configuration(failed, "lb1", "redis-sentinel.service")[0].endswith("sentinel.conf")
    assert "keepalived" in places.of_address(failed, "lb1", FLOATING)[0]
    assert "haproxy" in places.of_word(failed, "lb1", [FLOATING], ["haproxy.service"])[0]


def test_where_leaves_out_a_file_that_is_named_after_another_unit_of_the_host():
    files = ["/etc/docker/registry/config.yml", "/etc/docker/daemon.json"]
    origins = [Origin(host="lb1", verb="wrote", name=name, place="a:1") for name in files]
    failed = scene(CRASH, "outage", origins=origins)
    failed.plan.logs.units_by_node["lb1"] += ["docker.service", "docker-registry.service"]
    assert places.of_configuration(failed, "lb1", "docker.service") == [f"a:1 wrote {files[1]}"]
    assert places.of_configuration(failed, "lb1", "docker-registry.service")[0].endswith(files[0])


def test_where_names_the_own_file_of_a_failing_unit_before_its_configuration():
    files = ["/etc/lists/web.py", "/etc/systemd/system/lists-core.service"]
    origins = [Origin(host="lb1", verb="wrote", name=name, place="a:1") for name in files]
    failed = scene(CRASH, "outage", origins=origins)
    failed.facts["lb1"].units["lists-core.service"] = UnitFacts(FragmentPath=files[1])
    assert places.of_failure(failed, "lb1", "lists-core.service") == [
        f"a:1 wrote {name}" for name in files[::-1]
    ]


def test_playbooks_that_fail_in_one_task_have_one_cause_however_long_they_ran():
    def cause_of(place, to_s):
        failed = scene(CRASH, "playbook failed", subject="one")
        task = RunTask(host="web1", name="Add", place=place, status="failed", from_s=1, to_s=to_s)
        failed.records.playbooks["one"] = PlaybookRun(fault="one", status="failed", from_s=0, tasks=[task])
        return diagnose(failed, ["playbook failed"])["playbook failed"].cause

    assert cause_of("site.yml:3", 2) == cause_of("site.yml:3", 9) != cause_of("site.yml:4", 2)


def test_a_violated_check_has_no_diagnosis():
    assert diagnosis_of(CRASH, "check: all is paid") is None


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


def after_late_return(*journal):
    late = scene(REBOOT, LATE_RETURN, journals={"web1/nginx": journal})
    late.results.serving_again = ServingAgain(from_s=2, least_s=93)
    return diagnose(late, [LATE_RETURN])[LATE_RETURN]


def test_a_late_return_names_the_unit_that_was_slow_to_stop():
    diagnosis = after_late_return(
        (2, "Stopping nginx.service - A web server..."),
        (92, "nginx.service: State 'stop-sigterm' timed out. Killing."),
        (92, "Stopped nginx.service - A web server."),
    )
    assert diagnosis.title == "nginx is slow to stop"
    assert "90.0 s" in diagnosis.why[1] and "TimeoutStopSec" in diagnosis.why[2]
    assert "own.conf" in diagnosis.where[0]


@given(st.floats(-100, 200), st.floats(0, 200))
def test_a_stop_is_blamed_only_if_it_covers_most_of_the_time_until_the_return(began_s, took_s):
    ended_s = began_s + took_s
    diagnosis = after_late_return((began_s, "Stopping nginx.service..."), (ended_s, "Stopped nginx.service."))
    covered_s = min(ended_s, 95) - max(began_s, 2)
    assert (diagnosis.title == "nginx is slow to stop") == (covered_s > 93 / 2)
    assert not any("TimeoutStopSec" in line for line in diagnosis.why)
