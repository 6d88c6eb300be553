# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A failed run of the simulated site, with the facts that a diagnosis reads."""

from __future__ import annotations

from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.failures import diagnose
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.scene import Scene
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import parse_model
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.compiler import compile_plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.exits import Exit, NodeExits
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.host_facts import (
    HostFacts,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import (
    Judgement,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.log_lines import LogLine
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.log_message import level_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.origins import Origin
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.outage import (
    Outage,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan import Plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import JudgedFault, Results
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import RunRecords
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.site_map import RunMaps
from ansible_collections.foundation.testbed.plugins.plugin_utils.scenario.scenario import Scenario
from ansible_collections.foundation.testbed.tests.support.simulated_site import FLOATING, site
from ansible_collections.foundation.testbed.tests.support.site_maps import listener, request, site_map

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
