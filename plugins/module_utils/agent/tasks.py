# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a controller may ask of the agent: one function for each task, named after its module, if any."""

from __future__ import annotations

import base64
import contextlib
import json
import sys
import tempfile
import time
from pathlib import Path
from typing import Any, Callable, Optional

from ..checks import system, tiers
from ..checks.system import stopped_units
from ..linux import socket_activation
from ..linux.files import Lines, read_json
from ..linux.kernel_settings import Kernel
from ..linux.tools import add_system_tools
from ..load import client_variables, locust
from ..load.early_end import EarlyEnd
from ..monitor import prometheus as metrics
from ..oci import life
from ..paths import ENROLMENT, packed_run, run_dir
from ..run_clock import iso
from ..values import parse_run_name, parse_testbed_id
from . import deployment as deployed
from . import format_1, lock, monitoring, records, resetting, staging
from . import heal as healing
from . import preflight as checks
from .ad_hoc import fault, ledger
from .boot_facts import after_boot
from .breakdown import break_units, end_breakdown, unplug_host
from .certificate_files import find_certificates, replace_certificates
from .checking import acknowledged, ask_checks
from .claim import NodeBusy, claimed
from .comeback import TOO_LATE_S, Comeback, Server, time_for_step_s, wake_once
from .cpu_readings import record_cpu
from .enrolment import NotEnrolled, attached_with, require, require_own_host
from .exits import record_exits
from .fingerprint import fingerprint
from .firewall_look import open_ports, redirected_ports
from .host_contents import errors_about, host_contents, restart_outdated
from .install import install
from .job_tasks import job_gap, job_state, list_jobs, restart_unit, start_job, stop_job
from .ledger import AFTER_LOAD, ASKED_AGAIN
from .monitor_access import ask_monitor, cover_monitor_files, read_monitor_files, uncover_monitor_files
from .overloading import start_surge, strain, surge_state
from .page_answers import ask_pages
from .page_samples import sample_pages
from .port_probes import probe_ports, served_names
from .problems import TaskFailed
from .recover import ledger_of, read_program
from .served_certificates import served_certificates
from .site_monitors import find_monitors, notified_hosts
from .site_survey import survey
from .site_tasks import addresses, look, restore_folders, start_site, try_load, wake_units
from .sleeping_loops import end_sleeps, find_loops
from .states import holds
from .store_accounts import store_accounts
from .store_relay import route_to_relay, start_relay
from .store_tasks import ask_server, create_place, expect_restore, read_back, remove_places, survey_store
from .unit import start_unit
from .unit_facts import describe
from .unit_needs import unit_needs

Answer = dict[str, Any]
PIECE_BYTES = 2**21
# Seconds for the agent to end after its plan.
FINISHED_TIMEOUT_S = 20.0
POLL_S = 0.2


def preflight(
    check: bool,
    wanted: deployed.Deployment,
    systems: list[str],
    faults: list[dict[str, Any]],
    prometheus: str,
    queries: dict[str, str],
    locustfile: Optional[dict[str, Any]] = None,
    load_packages: Optional[list[str]] = None,
    patience_s: float = 0.0,
    with_traces: bool = True,
) -> Answer:
    """Check whether this node is ready for a run; old code is not asked about its health.

    Only an episode comes without `with_traces`, and needs no monitoring.
    """
    if refusal := checks.missing_consent(wanted.get("consent", "")):
        raise TaskFailed(refusal)
    if with_traces:
        monitoring.resume()
    here = deployed.present()
    answer: Answer = {
        "outdated": deployed.outdated(here, wanted),
        "other_settings": deployed.settings_differ(here, wanted),
        "without_effect": Kernel().without_effect(),
    }
    if answer["outdated"]:
        return answer | checks.preflight([], [], 0.0)
    tiers.store(wanted.get("tiers", {}))
    if not check:
        for name in systems:
            socket_activation.wake(stopped_units(name))
    answer |= checks.preflight(systems, faults, patience_s, with_traces)
    answer["blockers"] += checks.missing_for_load(load_packages or [])
    if queries:
        monitoring.await_samples(prometheus)
    problems = {key: metrics.query_problem(prometheus, query) for key, query in queries.items()}
    answer["queries"] = {key: problem for key, problem in problems.items() if problem}
    answer["mistakes"] = locust.import_problems(locustfile) if locustfile else []
    return answer


def update(check: bool, run: str, archive: str) -> Answer:
    """Replace the agent for a run, unless the node is locked or busy."""
    with claimed(run), tempfile.NamedTemporaryFile() as file:
        file.write(base64.b64decode(archive))
        file.flush()
        install(Path(file.name))
    return {"changed": True}


def deployment(
    check: bool,
    state: str,
    roles: dict[str, str],
    options: dict[str, Any],
    node: Optional[str],
    own_parts: Optional[dict[str, tiers.OwnPart]] = None,
) -> Answer:
    """Record a step of the deployment. The record is no change to the node."""
    if state != "provisioned":
        require_own_host()
    if check:
        return {}
    tiers.store(own_parts or {})
    if state == "provisioned":
        deployed.record_node(node)
    elif state == "started":
        return {"unchanged": deployed.start(roles)}
    else:
        deployed.finish(list(roles), options)
    return {}


def container(check: bool, spec: dict[str, Any], compare_only: bool) -> Answer:
    """Compare this node's container with a spec, or install that."""
    require_own_host()
    if check or compare_only:
        return life.compare(spec)
    life.install(spec)
    return {"changed": True}


def keep_variables(check: bool, values: dict[str, str]) -> Answer:
    """Keep the values of the variables that this host's clients use."""
    if not check:
        client_variables.store(values)
    return {}


def last_up(check: bool, record: bool, inputs: str, systems: list[str]) -> Answer:
    """Compare this node and the controller's inputs with the end of the last `testbed up`, or record them."""
    if not check:
        monitoring.resume()
    checksum = f"{inputs} {fingerprint()}"
    if record and not check:
        deployed.record_up(checksum)
    prepared = deployed.last_up() == checksum
    return {
        "prepared": prepared,
        "deployed": prepared and all(system.status(name)["healthy"] for name in systems),
    }


def objection(check: bool, faults: list[dict[str, Any]]) -> Answer:
    """Return the first reason why this node cannot apply some faults."""
    reasons = (reason for each in faults for reason in checks.objections(each["type"], each["node"]))
    return {"objection": next(reasons, "")}


def vacant(check: bool, run: str, previous: Optional[str]) -> Answer:
    """Check that this node's data may be erased for a run; `taken` is the reason why not."""
    try:
        resetting.require_free(run, previous and parse_run_name(previous))
    except (lock.Locked, NodeBusy) as error:
        return {"taken": str(error)}
    return {}


def reset(check: bool, command: resetting.Step, rest: list[resetting.Step]) -> Answer:
    """Take one step of a reset."""
    require_own_host()
    return {"changed": True, "wrote": resetting.take_step(command, rest)}


def sync_if_stopped(check: bool, units: list[str]) -> Answer:
    """Between two steps of a reset, sync the disk unless a server runs."""
    return {"synced": resetting.sync_if_stopped(units)}


def mark_second_wait(check: bool, run: str, is_start: bool) -> Answer:
    """Record the start or the end of the second wait of an episode that hung, with the CPU time."""
    folder = run_dir(run)
    own_ledger = ledger_of(folder, read_program(folder))
    if is_start:
        own_ledger.write(ASKED_AGAIN)
    record_cpu(folder, own_ledger, **{ASKED_AGAIN: True})
    return {"changed": True}


def resume_load(check: bool, run: str) -> Answer:
    """Let this host's generators repeat what they had left open at the end of an episode."""
    from .asking_again import resume_loads  # slow import, only needed here

    return {} if check else {"changed": bool(resume_loads(run_dir(run)))}


def stage(check: bool, program: dict[str, Any]) -> Answer:
    """Stage this node's part of a run, and arm it if the program has its start instant."""
    if check:
        return {"changed": True, "armed": False}
    if program.get("episode"):
        from .forking import start_forked  # slow import, only needed here

        start_forked(program)
    else:
        with claimed(program["run"]):
            start_unit(program)
    folder = run_dir(program["run"])
    if "start_wall_ns" in program:
        return _armed(folder)
    if not staging.wait_for(staging.ready_file(folder, "run").exists):
        raise TaskFailed(f"the run's agent is not ready after {staging.WAIT_S:.0f} s")
    return {"changed": True, "staged": True}


def arm(check: bool, run: str, start_wall_ns: int) -> Answer:
    """Give a staged run its start instant."""
    lock.require_unlocked()
    if (run_dir(run) / "done.json").exists():
        raise TaskFailed("the run was healed before it started")
    staging.set_start(run_dir(run), start_wall_ns)
    return _armed(run_dir(run))


def _armed(folder: Path) -> Answer:
    """Wait until the agent reports that it is armed; raises TaskFailed."""
    staging.wait_for((folder / "armed.json").exists)
    answer = read_json(folder / "armed.json") or {"armed": False, "silent_s": staging.WAIT_S}
    if not answer["armed"]:
        raise TaskFailed(f"the agent is not armed: {answer}", **answer)
    return {"changed": True, **answer}


def progress(check: bool, run: str, with_health: bool = False) -> Answer:
    """Return whether the run's agent has finished, and one line of progress for each load generator."""
    done = (run_dir(run) / "done.json").exists()
    lines = (path.read_text(encoding="utf-8") for path in run_dir(run).glob("progress.*.json"))
    samples = Lines(run_dir(run) / "samples.jsonl").records() if with_health else []
    health = {"healthy": samples[-1].get("healthy")} if samples else {}
    return {"done": done, "generators": "\n".join(lines), **health}


def end_load(check: bool, run: str, at_s: float, calm_from_s: float) -> Answer:
    """Let the load of a run end before its planned end."""
    EarlyEnd(at_s, calm_from_s).write(run_dir(run))
    return {"changed": True}


def heal(check: bool, run: Optional[str] = None) -> Answer:
    """End runs and revert faults."""
    if run is None and not check:
        monitoring.resume()
    if run is None and format_1.in_charge():
        done = format_1.ask("to-heal" if check else "heal")
    else:
        done = healing.to_heal(run) if check else healing.heal(run)
    if run is None and not check:
        remove_places(check)
    return {"changed": any(done.values()), **done}


def fault_info(check: bool) -> Answer:
    """List the faults that are active here."""
    faults = [
        {"since": iso(entry.pop("since_wall_ns")), "until": iso(entry.pop("until_wall_ns")), **entry}
        for entry in (format_1.ask("active") if format_1.in_charge() else healing.active())
    ]
    enrolled = iso(ENROLMENT.stat().st_mtime_ns)
    return {
        "faults": faults,
        "lock": lock.read_lock(),
        "attached": bool(attached_with()),
        "enrolled": enrolled,
    }


def healthy(check: bool, system: str, timeout_s: float, run: str = "") -> Answer:
    """Wait until the system on this node is healthy, perhaps after the faults of a `run`."""
    stopped = [] if check else stopped_units(system)
    if stopped and run:
        wake_once(ledger_of(run_dir(run), read_program(run_dir(run))), stopped)
    elif stopped:
        socket_activation.wake(stopped)
    health = _wait_for_health(system, lambda answer: bool(answer["healthy"]), 0 if check else timeout_s)
    if health["healthy"]:
        return {"health": health}
    reason = health["error"] or "it reports that it is not healthy"
    raise TaskFailed(
        f"{system} is not healthy after {timeout_s:g} s: {reason}; see `testbed logs NODE`", health=health
    )


def _wait_for_health(name: str, condition: Callable[[Answer], bool], timeout_s: float) -> Answer:
    """Return the health of a system once it meets a condition, or after the timeout."""
    deadline = time.monotonic() + timeout_s
    while True:
        health = system.status(name)
        if condition(health) or time.monotonic() >= deadline:
            return health
        time.sleep(POLL_S)


def ask_state(
    check: bool,
    conditions: list[dict[str, Any]],
    wait_s: float,
    system: Optional[str] = None,
    prometheus_url: Optional[str] = None,
) -> Answer:
    """Read what the conditions of the steady state refer to: states of the system, and metrics."""
    answer: Answer = {}
    if system:
        if not check:
            socket_activation.wake(stopped_units(system))
        wanted = [each for each in conditions if "state" in each and each.get("nodes", "all") == "all"]
        answer["health"] = _wait_for_health(
            system, lambda health: all(holds(condition, health, {}) for condition in wanted), wait_s
        )
    if prometheus_url:
        queries = [condition["promql"] for condition in conditions if "promql" in condition]
        answer["queries"] = {query: _values(prometheus_url, query) for query in queries}
    return answer


def _values(url: str, query: str) -> Answer:
    """Return the current values of an expression, or the error."""
    try:
        data = metrics.ask(url, "query", {"query": query})
    except metrics.BadQuery as error:
        return {"error": str(error)}
    except metrics.NotAnswered as error:
        return {"error": f"Prometheus does not answer ({error})"}
    series = (
        [data["result"]] if data["resultType"] == "scalar" else [each["value"] for each in data["result"]]
    )
    values = [float(value) for _time, value in series]
    return {"values": values} if values else {"error": "it has no value"}


def recovery_steps(check: bool, run: str, servers: list[Server], wait_s: float) -> Answer:
    """Run the operator's step for each server that stays unhealthy; `helped_s` is the end of the last one."""
    folder = run_dir(run)
    if check or not folder.is_dir():
        return {}
    if not records.finished(folder, FINISHED_TIMEOUT_S + _time_for_steps_s(servers, wait_s)):
        return {}
    return {"helped_s": Comeback(folder, servers, wait_s).run_steps()}


def _time_for_steps_s(servers: list[Server], wait_s: float) -> float:
    """Return the seconds for which the run's agent may still be helping a server after an outage."""
    return time_for_step_s(wait_s) if any(server["step"] for server in servers) else 0.0


def collect(
    check: bool,
    run: str,
    units: list[str],
    log_paths: list[str],
    since_wall_ns: int,
    comeback: Optional[dict[str, Any]] = None,
) -> Answer:
    """Pack the records of a run, for the controller to fetch; with `comeback`, wait for the servers first."""
    folder = run_dir(run)
    if not folder.is_dir():
        raise TaskFailed(f"this node has no records of the run {run}: {folder} does not exist")
    recovery_s = _time_for_steps_s(comeback["servers"], comeback["wait_s"]) if comeback else 0.0
    finished = records.finished(folder, 0 if check else FINISHED_TIMEOUT_S + recovery_s)
    if not check:
        if comeback and finished:
            Comeback(folder, **comeback).await_health()
        with contextlib.suppress(OSError, ValueError, KeyError):  # the run never started here
            ledger = ledger_of(folder, read_program(folder))
            since_s = min((since_wall_ns - ledger.clock.start_wall_ns) / 1e9, 0.0)
            record_exits(folder, ledger, units, bool(comeback), since_s)
            if ledger.clock.now_s() < read_program(folder)["duration_s"] + TOO_LATE_S:
                record_cpu(folder, ledger, **{AFTER_LOAD: True})
        records.pack(run, units, log_paths, since_wall_ns)
        records.forget_old_runs()
    return {"changed": True, "finished": finished}


def fetch(check: bool, run: str, offset: int) -> Answer:
    """Return the next piece of a run's packed records; an empty one at their end."""
    with packed_run(run).open("rb") as archive:
        archive.seek(offset)
        return {"piece": base64.b64encode(archive.read(PIECE_BYTES)).decode()}


def collected(check: bool, run: str) -> Answer:
    """Remove a run's packed records, which the controller has."""
    packed_run(run).unlink()
    (run_dir(run) / "collected").touch()
    return {"changed": True}


AD_HOC = (fault, fault_info, ledger)
OF_A_CAMPAIGN = (objection, vacant, reset, sync_if_stopped, mark_second_wait, resume_load)
OF_A_TWIN = (
    addresses,
    survey,
    wake_units,
    unit_needs,
    describe,
    after_boot,
    restore_folders,
    start_site,
    try_load,
    look,
    probe_ports,
    open_ports,
    redirected_ports,
    store_accounts,
    survey_store,
    start_relay,
    route_to_relay,
    sample_pages,
    served_names,
)
OF_A_DIFF = (host_contents, ask_pages, errors_about, restart_outdated)
OF_A_REHEARSAL = (
    list_jobs, start_job, job_state, stop_job, find_certificates, replace_certificates, served_certificates,
    restart_unit, ask_server, expect_restore, job_gap, find_loops, end_sleeps, start_surge, surge_state,
    strain,
)  # fmt: skip
OF_ALERTS = (
    find_monitors, notified_hosts, ask_monitor, read_monitor_files, cover_monitor_files,
    uncover_monitor_files, break_units, unplug_host, end_breakdown,
)  # fmt: skip
OF_A_RUN = (
    keep_variables, preflight, update, stage, arm, progress, end_load, ask_state, acknowledged, ask_checks,
    recovery_steps, collect, fetch, collected, create_place, read_back, remove_places,
)  # fmt: skip
TASKS: dict[str, Callable[..., Answer]] = {
    task.__name__: task
    for task in (
        *OF_A_CAMPAIGN,
        *OF_A_TWIN,
        *OF_A_DIFF,
        *OF_A_REHEARSAL,
        *OF_ALERTS,
        *OF_A_RUN,
        *AD_HOC,
        heal,
        healthy,
        deployment,
        container,
        last_up,
    )
}


def answer(task: dict[str, Any]) -> Answer:
    """Run a task, if this node is enrolled in its testbed."""
    arguments = task["arguments"]
    try:
        require(parse_testbed_id(arguments.pop("testbed_id")))
        if arguments.get("run") is not None:
            parse_run_name(arguments["run"])
        return {"changed": False, **TASKS[task["module"]](task["check"], **arguments)}
    except (NotEnrolled, lock.Locked, NodeBusy, ValueError, RuntimeError) as error:
        return {"failed": True, "msg": str(error)}
    except PermissionError as error:
        return {"failed": True, "msg": f"{error}; the agent needs root: log in as root, or use become (-b)"}
    except TaskFailed as error:
        return {"failed": True, "msg": str(error), **error.values}


def main() -> None:
    """Run the task described on standard input, and print its result."""
    add_system_tools()
    print(json.dumps(answer(json.load(sys.stdin))))
