# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Follow a run on the hosts that report its progress, until it ends or must be stopped."""

from __future__ import annotations

import threading
import time
from collections.abc import Sequence

from ..inputs.printable import printable
from ..judge.abort import Sample, combined
from ..records.plan import Plan
from ..records.run_state import Stopped
from .answers import Answer
from .hosts import Host, Hosts, Provider
from .hypervisor_cpu import HypervisorCpu
from .run import Run
from .user import User
from .waiting import interrupted_within
from .watching import Progress, Watch, give_up_s, pause_s, read_progress

HEED_EVERY_S, LINE_EVERY_S, LOOK_S, HEALTH_EVERY_S = 0.1, 2.0, 60.0, 2.0
PLAYBOOK_LINE_EVERY_S = 10.0
# Seconds before the end of the load, or a power cut, after which a host is not asked for its health.
HEALTH_MARGIN_S = 1.0


def _with_progress(plan: Plan) -> list[str]:
    """Return the observers, and the nodes that generate load."""
    return list(dict.fromkeys([*(each.name for each in plan.observers), *(part.host for part in plan.load)]))


def latest_sample(run: Run) -> Sample:
    """Return the progress of all generators together, as `follow_all` has last posted it."""
    _finished, generators = Progress(run.folder).read(_with_progress(run.plan))
    return combined(generators)


def follow_all(run: Run, hosts: Hosts, user: User) -> bool:
    """Show the run's progress; returns whether the run came to its planned end."""
    user.enter("during")
    names = _with_progress(run.plan)
    services = [name for name in run.plan.checks.nodes if name not in names and run.state.episode]
    is_over = threading.Event()

    def watch(_run: Run, host: Host) -> Answer:
        if host.name in services:
            return _follow_health(run, host, is_over)
        try:
            return follow(run, host, names, hosts.provider, user)
        finally:
            is_over.set()

    answers = hosts.each(watch, run, [*names, *services])
    if not user.interrupted():
        user.enter("ending")
    return not any(answers[name].get("stopped", True) for name in names)


def follow(run: Run, host: Host, names: Sequence[str], provider: Provider, user: User) -> Answer:
    """Follow one of the named hosts. The first one shows the progress of all, and may stop the run."""
    try:
        return _follow(run, host, names, provider, user)
    except Exception as error:  # abort conditions and Ctrl-C would no longer work
        reason = f"The run could not be watched: {printable(error)}."
        with run.editing() as state:
            state.stopped = Stopped(by="error", at_s=None, reason=reason)
        raise


def _follow(run: Run, host: Host, names: Sequence[str], provider: Provider, user: User) -> Answer:
    plan, leads = run.plan, host.name == names[0]
    every_s = max(LINE_EVERY_S, plan.duration_s / 5) if user.quiet else LINE_EVERY_S
    if plan.controller_faults:  # the duration is only a limit
        every_s = min(every_s, PLAYBOOK_LINE_EVERY_S)
    progress, watch = Progress(run.folder), Watch(plan, every_s, user.output, user.terminal_size)
    cpu = HypervisorCpu(run.folder, plan.testbed_id) if leads and provider.runs_machines_here else None
    while True:
        plan = run.plan  # the load may have got an earlier end
        watch.plan = plan
        now_s, began_s = run.now_s(), time.monotonic()
        if cpu and 0 <= now_s <= plan.duration_s:
            cpu.record(now_s)
        answer = host.ask_in_turn("progress", {"run": run.name}, LOOK_S)  # the run needs no connection
        progress.post(host.name, answer.get("done") is True, read_progress(str(answer.get("generators"))))
        took_s = time.monotonic() - began_s
        finished, generators = progress.read(names if leads else [host.name])
        if leads and (reason := watch.look(now_s, generators, user.interrupted())):
            with run.editing() as state:
                state.stopped = Stopped(**reason)
        state = run.state
        stopped = state.stopped is not None
        if finished or stopped or now_s > give_up_s(plan, bool(state.follows)):
            break
        _heed(user, pause_s(plan.duration_s - now_s, took_s))
    if leads:
        with run.editing() as state:
            state.begin_step("collect")
    return {"finished": finished, "stopped": stopped}


def _follow_health(run: Run, host: Host, is_over: threading.Event) -> Answer:
    """Post a service's health for the live view of a search, until the load ends or its power may be cut."""
    cuts_s = [fault.start_s for fault in run.plan.faults if host.name in fault.power]
    progress = Progress(run.folder)
    posted = ""
    while run.now_s() + HEALTH_EVERY_S + HEALTH_MARGIN_S < min([run.plan.duration_s, *cuts_s]):
        if is_over.wait(HEALTH_EVERY_S):
            break
        answer = host.ask_in_turn("progress", {"run": run.name, "with_health": True}, LOOK_S)
        health = "down" if answer.get("healthy") is False else "up"
        if health != posted:
            progress.post_health(host.name, health)
            posted = health
        if answer.get("done") is True:  # as after `testbed heal`, which must also end a playbook
            break
    if cuts_s:
        progress.post_health(host.name, "not watched")
    return {}


def _heed(user: User, seconds: float) -> None:
    """Wait for `seconds`, or until the user interrupts; but always for a moment."""
    time.sleep(HEED_EVERY_S)
    interrupted_within(seconds - HEED_EVERY_S, user.interrupted)
