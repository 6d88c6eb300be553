# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Break a service down on all of its hosts, and then lose one of them, while the stand-ins listen."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any, NamedTuple

from pydantic import BaseModel

from ......module_utils.agent.site_monitors import ON_FAILURE
from ......module_utils.services import short_name
from ......module_utils.words import listed
from .....engine.returning import Serving
from .....records.plan_criteria import UNSTATED_LIMIT_S
from .....records.site_map import Figure, Monitor, RunMaps, SiteMap
from .....report.words import took
from .....twin.monitoring.alertmanager import GROUP_S
from .....twin.monitoring.prometheus import EVALUATION_S, SCRAPE_S
from .....twin.monitoring.reach import Reach
from .....twin.stand_in_report import callers_of
from .....twin.standing_in import StandingIn
from ..job_runner import JobRunner, Stopped
from ..site_jobs import is_meant_to_run
from .fates import ADD_HOST, Doubt, Fate, Line, Message, Miss, Moment, Notice, Step, notices_in
from .monitoring import Monitoring, shortened_monitoring
from .verdicts import Trial, Verdict, settings_folder, verdict_on

LOOK_S = 1.5
CALM_S = SCRAPE_S + EVALUATION_S + GROUP_S
"""Enough for a second sample, which a rate needs, and for the message about it."""
QUIET_S = 30.0
"""An exporter may only pass on what a balancer's health checks have found."""
QUIET_WITHOUT_OUTAGE_S = 15.0
OTHERS_S = 150.0
"""Debian's Monit looks every two minutes."""
RECOVERY_S = 60.0
FREQUENT_S = 3600.0
"""A job that runs at least so often may send its usual message during a fault."""


class _Done(BaseModel):
    pass


class _Gap(BaseModel):
    gap_s: Figure | None = None


class _Fault(NamedTuple):
    """A `task` of the agent, with its arguments for each host. The `lost` monitors cannot report it."""

    words: str
    task: str
    arguments: Mapping[str, Mapping[str, Any]]
    lost: Collection[Monitor]
    may_fail_over: bool


class Alerting:
    """The two faults of one cell. Any method raises Stopped, LabError or OSError.

    Before each fault, what fires and what is sent anyway is noted. An alert then counts if it is new, reaches
    a stand-in, goes on after any failover, and ends with the fault.
    """

    def __init__(self, runner: JobRunner, standing_in: StandingIn, within_s: float | None):
        self._runner = runner
        self._standing_in = standing_in
        self._within_s = within_s
        self._run = runner.rehearsing.run
        self._reach = Reach(standing_in.lab.site, standing_in.ordered_names())
        self._serving = Serving(self._run)
        self._began_s = time.time()
        self._healed_s: float | None = None
        self._usual: set[Line] = set()

    def verdicts(self) -> Iterator[Verdict]:
        """Yield that on the service, and then that on the loss of one host if the service has several."""
        maps = RunMaps.read(self._run.folder)
        site_map = maps.before if maps else SiteMap()
        with shortened_monitoring(self._runner) as monitoring:
            if monitoring.others or self._within_s:
                self._run_frequent_jobs()
            left = monitoring
            for fault in self._faults(monitoring.monitors):
                # A server that an earlier fault has killed runs on its own files again, so it stays out.
                left = replace(left, others=monitoring.others).without(fault.lost)
                try:
                    trial = self._try(fault, left, bool(monitoring.servers))
                except ValueError as error:
                    raise Stopped(str(error)) from None
                yield verdict_on(trial, self._runner.origins, site_map)

    def _faults(self, monitors: Sequence[Monitor]) -> Iterator[_Fault]:
        planned = self._runner.rehearsing.fault
        hosts = planned.targets
        units = {host: planned.params.get("unit") or self._run.plan.logs.units_on(host) for host in hosts}
        broken = {(host, unit) for host in hosts for unit in units[host]}
        # Only a unit that fails runs its `OnFailure=`, and only a program that does not fail can report.
        lost = [one for one in monitors if ((one.host, one.unit) in broken) != (one.program == ON_FAILURE)]
        names = list(dict.fromkeys(short_name(unit) for own in units.values() for unit in own))
        words = f"{listed(names)} on {listed(hosts)} {'is' if len(names) == 1 else 'are'} down"
        yield _Fault(words, "break_units", {host: {"units": units[host]} for host in hosts}, lost, False)
        if len(hosts) > 1:
            monitored_from = {one.host for one in monitors if one.program != ON_FAILURE}
            spare = min(reversed(hosts), key=lambda host: host in monitored_from)
            lost = [one for one in monitors if one.host == spare or one.program == ON_FAILURE]
            arguments = {spare: {"interfaces": list(self._reach.site.hosts[spare].interfaces)}}
            yield _Fault(f"{spare} is lost", "unplug_host", arguments, lost, may_fail_over=True)

    def _run_frequent_jobs(self) -> None:
        """Let the site's own jobs send what they send anyway, such as a heartbeat."""
        runner = self._runner
        frequent = []
        for job in runner.list_jobs():
            if not job.blocker and is_meant_to_run(job, runner.origins):
                gap_s = runner.ask(
                    job.host, "job_gap", {"handle": job.handle, "title": job.title}, _Gap
                ).gap_s
                frequent += [job] if gap_s and gap_s <= FREQUENT_S else []
        runner.run_all(frequent)

    def _try(self, fault: _Fault, monitoring: Monitoring, has_prometheus: bool) -> Trial:
        self._await_calm()
        usual = self._usual_lines(monitoring)
        monitoring.note_calm()
        began_s = time.monotonic()
        began_wall_s = time.time()  # `OnFailure=` may send before its host has answered
        with self._applied(fault):
            fates = self._watch(fault, monitoring, usual, began_wall_s)
            has_outage = self._serving.is_down()
            if has_outage and not any(isinstance(fate, Notice) for fate in fates):
                fates += self._about_silence(fault, monitoring, has_prometheus, began_s)
            self._healed_s = time.time()
        return Trial(
            fault.words, list(fault.arguments), has_outage, self._checked_after_heal(fates, monitoring)
        )

    def _usual_lines(self, monitoring: Monitoring) -> set[Line]:
        """Return who sends where without the next fault.

        A monitor that has reported the last fault will also report its end, so that message is awaited.
        """
        if self._healed_s is None:
            self._usual = {message.line for message in self._messages(self._began_s)}
            return self._usual
        senders = {one.host for one in monitoring.others}
        lines = {message.line for message in self._messages(self._began_s)} - self._usual
        awaited = {(caller, channel) for caller, channel in lines if caller in senders}
        while awaited and time.time() < self._healed_s + (self._within_s or OTHERS_S):
            self._runner.pause(LOOK_S)
            ended = awaited & {message.line for message in self._messages(self._healed_s)}
            awaited -= ended
            lines -= ended
            if ended and not awaited:  # the same look may find more that has recovered
                self._runner.pause(CALM_S)
        return self._usual | lines

    def _await_calm(self) -> None:
        from_s = self._runner.now_s()
        while not self._serving.has_answered_since(from_s) or self._runner.now_s() < from_s + CALM_S:
            if self._runner.now_s() > from_s + RECOVERY_S:
                raise Stopped("the site does not serve before the fault")
            self._runner.pause(0.5)

    @contextlib.contextmanager
    def _applied(self, fault: _Fault) -> Iterator[None]:
        run = {"run": self._run.name}
        with contextlib.ExitStack() as stack:
            for host, arguments in fault.arguments.items():
                stack.callback(self._runner.ask, host, "end_breakdown", run, _Done)
                self._runner.ask(host, fault.task, {**run, **arguments}, _Done)
            yield

    def _messages(self, since_s: float) -> list[Message]:
        callers = callers_of(self._reach.site)
        notifications = (one for one in self._standing_in.notifications() if one.wall_s >= since_s)
        return [Message(one.wall_s, callers.get(one.caller, one.caller), one.host) for one in notifications]

    def _watch(
        self, fault: _Fault, monitoring: Monitoring, usual: Collection[Line], began_s: float
    ) -> list[Fate]:
        """Wait until someone is told, or no monitor is likely to tell anyone any more."""
        from_s = self._runner.now_s()
        settled_s = time.time()
        is_settled = not fault.may_fail_over
        # A script that the user knows of is no monitor to the testbed, and may run anywhere.
        senders = self._run.plan.members if self._within_s else [one.host for one in monitoring.others]
        while True:
            self._runner.pause(LOOK_S)
            now_s = time.time()
            has_served = self._serving.has_answered_since(from_s)
            if not is_settled:
                settled_s = now_s
                is_settled = has_served or now_s > began_s + UNSTATED_LIMIT_S
            moment = Moment(began_s, settled_s, now_s, self._messages(began_s))
            fates = monitoring.fates(moment, self._reach, self._within_s)
            if senders:
                fates += notices_in(moment, usual, monitoring.channels, senders)
            is_told = any(isinstance(fate, Notice) for fate in fates)
            if is_settled and (is_told or now_s >= settled_s + self._patience_s(monitoring, fates)):
                return fates

    def _patience_s(self, monitoring: Monitoring, fates: Sequence[Fate]) -> float:
        if not self._serving.is_down():  # its silence fails nothing
            return QUIET_WITHOUT_OUTAGE_S if monitoring.servers or monitoring.others else CALM_S
        of_rules_s = QUIET_S + monitoring.window_s
        if self._within_s and (monitoring.others or not fates):
            return max(self._within_s, of_rules_s)
        return OTHERS_S if monitoring.others else of_rules_s

    def _about_silence(
        self, fault: _Fault, monitoring: Monitoring, has_prometheus: bool, began_s: float
    ) -> Iterator[Fate]:
        """Yield why a message may still have come, and what is to blame if not."""
        yield from monitoring.doubts_about_silence()
        for host in self._run.plan.members:
            for name in self._runner.refused_since(host, began_s):
                yield Doubt(f"{host} has called {name}; if that tells people, add it to {ADD_HOST}")
        title = f"No alert fires when {fault.words}"
        if monitoring.servers:
            yield monitoring.miss_of_rules(title)
        if self._within_s:
            folders = [settings_folder(one.host, one.unit) for one in monitoring.others]
            yield Miss(Step.RULE, title, f"no stand-in gets a message within {took(self._within_s)}", folders)
        elif monitoring.others or not has_prometheus:
            yield Doubt("the monitoring may need longer. Say how long it may take: `rehearse: {alerts: 5m}`")
        else:
            yield Miss(Step.RULE, title, "the monitoring is lost too")

    def _checked_after_heal(self, fates: list[Fate], monitoring: Monitoring) -> list[Fate]:
        """Return the fates, with a doubt in place of each notice whose alert does not end with the fault."""
        keys = {fate.key for fate in fates if isinstance(fate, Notice) and fate.key}
        deadline_s = time.monotonic() + RECOVERY_S
        while (keys := keys and keys & monitoring.firing_keys()) and time.monotonic() < deadline_s:
            self._runner.pause(LOOK_S)
        return [
            Doubt(f"{fate.alert} goes on after the fault, so it may fire anyway")
            if isinstance(fate, Notice) and fate.key in keys
            else fate
            for fate in fates
        ]
