# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""All monitors of a twin during one rehearsal, and what each has made of a fault."""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, field

from ......module_utils.agent.site_monitors import ALERTMANAGER, GRAFANA, PROMETHEUS
from .....engine.looking import monitors_on
from .....records.site_map import Monitor
from .....report.words import took
from .....twin.monitoring.reach import Reach
from .....twin.monitoring.servers import Server
from ..job_runner import JobRunner, Stopped
from .fates import LONGEST_WINDOW_S, Doubt, Fate, File, Miss, Moment, Step, fates_of
from .shortened import ShortenedAlertmanager, ShortenedPrometheus


@dataclass(frozen=True)
class Monitoring:
    """The servers whose waits are shortened, and the `others`, of which only messages are seen.

    Methods raise ValueError if a server no longer answers.
    """

    servers: list[ShortenedPrometheus] = field(default_factory=list)
    managers: list[ShortenedAlertmanager] = field(default_factory=list)
    others: list[Monitor] = field(default_factory=list)
    doubts: list[Doubt] = field(default_factory=list)
    """Why a Prometheus or an Alertmanager is among the others."""

    def without(self, lost: Collection[Monitor]) -> Monitoring:
        """Return what is left while some monitors are down. These get their own files back first."""
        for one in (*self.servers, *self.managers):
            if one.server.monitor in lost:
                one.restore()
        return Monitoring(
            [one for one in self.servers if one.server.monitor not in lost],
            [one for one in self.managers if one.server.monitor not in lost],
            [one for one in self.others if one not in lost],
            self.doubts,
        )

    @property
    def monitors(self) -> list[Monitor]:
        """All of them."""
        return [*(one.server.monitor for one in (*self.servers, *self.managers)), *self.others]

    @property
    def window_s(self) -> float:
        """The longest window of a rule that a cell can wait for."""
        windows_s = (rule.window_s for server in self.servers for rule in server.rules.values())
        return max((window_s for window_s in windows_s if window_s <= LONGEST_WINDOW_S), default=0.0)

    @property
    def channels(self) -> set[str]:
        """Those to which an Alertmanager has had anything to send since the fault began."""
        return {channel for manager in self.managers for channel in manager.channels}

    def note_calm(self) -> None:
        """Take all present alerts as unrelated to the next fault."""
        for server in self.servers:
            server.note_calm()
        for manager in self.managers:
            manager.note_calm()

    def fates(self, moment: Moment, reach: Reach, within_s: float | None) -> list[Fate]:
        """Return what has become of each new alert."""
        rules = {key: rule for server in self.servers for key, rule in server.rules.items()}
        held = [one for manager in self.managers for one in manager.held(rules)]
        firing = [one for server in self.servers for one in server.firing(held)]
        return [fate for one in firing for fate in fates_of(one, moment, reach, within_s)]

    def firing_keys(self) -> set[str]:
        """Return the rules that have new alerts."""
        return {one.key for server in self.servers for one in server.firing()}

    def doubts_about_silence(self) -> Iterator[Doubt]:
        """Yield why a Prometheus might still have alerted, had the cell been longer or the twin larger."""
        yield from self.doubts
        for server in self.servers:
            name = server.server.name
            if server.forwards and not server.rules:
                yield Doubt(f"{name} has no alerts of its own, and sends its samples elsewhere")
            if not server.alertmanagers:
                continue
            yield from (Doubt(f"{rule} fires without the fault too") for rule in sorted(server.firing_anyway))
            if server.has_slow_targets:
                yield Doubt(f"{name} has targets that cannot be scraped every few seconds")
            for rule in server.rules.values():
                if rule.window_s > LONGEST_WINDOW_S:
                    yield Doubt(
                        f"{rule.name} looks back further than {took(LONGEST_WINDOW_S)}, so it may fire later"
                    )

    def miss_of_rules(self, title: str) -> Miss:
        """Return that no rule has matched, with those that cannot match at all."""
        causes = ["no rule of Prometheus matches"]
        suspects = []
        files = []
        for server in self.servers:
            host = server.configuration.host
            for rule, cause in server.idle_rules():
                causes.append(cause)
                suspects.append(File(host, rule.file))
            files += [*(File(host, rule.file) for rule in server.rules.values()), server.configuration]
        return Miss(Step.RULE, title, "; ".join(causes[:3]), [*suspects, *files])


def watchers(monitors: Sequence[Monitor]) -> list[Monitor]:
    """Return the monitors that may send messages. Beside an Alertmanager, Grafana only draws graphs. Pure."""
    has_alertmanager = any(monitor.program == ALERTMANAGER for monitor in monitors)
    return [monitor for monitor in monitors if not (has_alertmanager and monitor.program == GRAFANA)]


@contextlib.contextmanager
def shortened_monitoring(runner: JobRunner) -> Iterator[Monitoring]:
    """Yield the monitors of a twin, with short waits until the block ends; raises Stopped."""
    hosts = runner.rehearsing.hosts.by_name
    members = [hosts[name] for name in runner.rehearsing.run.plan.members]
    try:
        found = watchers([monitor for host in members for monitor in monitors_on(host, host.settings.units)])
    except ValueError as error:
        raise Stopped(f"a host does not list its monitors: {error}") from None
    with contextlib.ExitStack() as stack:
        try:
            monitoring = _shorten(found, runner, stack)
        except ValueError as error:  # a time that is partly shortened would be neither real nor computed
            stack.close()
            monitoring = Monitoring(others=found, doubts=[Doubt(str(error))])
        yield monitoring


def _shorten(monitors: list[Monitor], runner: JobRunner, stack: contextlib.ExitStack) -> Monitoring:
    def servers(program: str) -> list[Server]:
        hosts = runner.rehearsing.hosts.by_name
        return [Server(one, hosts[one.host]) for one in monitors if one.program == program]

    if not servers(PROMETHEUS):
        return Monitoring(others=monitors)
    monitoring = Monitoring(
        [ShortenedPrometheus(server, runner) for server in servers(PROMETHEUS)],
        [ShortenedAlertmanager(server, runner) for server in servers(ALERTMANAGER)],
        [one for one in monitors if one.program not in (PROMETHEUS, ALERTMANAGER)],
    )
    for one in (*monitoring.managers, *monitoring.servers):  # Alertmanager is ready when the rules fire
        stack.callback(one.restore)
        one.start()
    for server in monitoring.servers:
        server.await_samples()
    return monitoring
