# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A twin's Prometheus and Alertmanager servers, while they run on copies of their files with short waits."""

from __future__ import annotations

import contextlib
import math
import re
import secrets
import time
from abc import ABC, abstractmethod
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from urllib.parse import quote

from pydantic import BaseModel

from .....records.host_facts import BootFacts
from .....twin.monitoring import alertmanager, prometheus
from .....twin.monitoring.alertmanager import AlertGroup, Destination, HeldAlert, Route
from .....twin.monitoring.prometheus import RULE_NOTE, Alert, Alertmanagers, Groups, Rule, Series, Targets
from .....twin.monitoring.servers import Server, Unreadable
from .....twin.monitoring.settings_files import mappings, read_settings, written
from ..job_runner import JobRunner
from .fates import File, Firing, Held

LOADING_S = 40.0
MAX_SELECTORS = 40
_SEND_ERROR = re.compile(r'.*\bmsg="Notify .*\berr="(.*)".*')
_URL = re.compile(r"\w+://[^\s\"\\]+")


class _Silence(BaseModel):
    id: str


def _identity(key: str, alert: Alert) -> object:
    return key, frozenset(alert.labels.items()), alert.active_at


class Shortened(ABC):
    """One server, whose files `start` covers. Methods raise ValueError or Stopped."""

    configuration: File

    def __init__(self, server: Server, runner: JobRunner):
        self.server = server
        self._runner = runner
        self._covered: list[str] = []

    @abstractmethod
    def start(self) -> None:
        """Let the server load copies of its files."""

    def _cover(self, texts: dict[str, str]) -> None:
        self.server.task("cover_monitor_files", texts=texts)
        self._covered = list(texts)

    def restore(self) -> None:
        """Give the server its own files back, unless it has ended. The next reset does so in any case."""
        if self._covered:
            with contextlib.suppress(Unreadable):
                self.server.task("uncover_monitor_files", paths=self._covered)
        self._covered = []

    def _await[Result](self, look: Callable[[], Result], failure: str = "has not started") -> Result:
        """Return the first answer that is true. A server that has just booted gives none."""
        deadline_s = time.monotonic() + LOADING_S
        while True:
            try:
                if result := look():
                    return result
                error = Unreadable(f"{self.server.name} {failure}")
            except Unreadable as unreadable:
                error = unreadable
            if time.monotonic() > deadline_s:
                raise error
            self._runner.pause(1.0)


class ShortenedAlertmanager(Shortened):
    """An Alertmanager that has no silence, has sent nothing, and sends at once."""

    def start(self) -> None:
        """Load the copy of its configuration."""
        self._await(lambda: self.server.text("/-/ready"))
        files = self.server.files()
        self.configuration = File(self.server.monitor.host, files.main)
        settings = read_settings(files.texts[files.main])
        texts = self.server.files(alertmanager.secret_files(settings)).texts
        suffix = secrets.token_hex(4)
        self._routes = alertmanager.shorten_routes(settings, texts, suffix)
        self._cover({files.main: written(settings)})
        self._await(lambda: suffix in self.server.text("/api/v2/receivers"), "has not loaded its copy")
        for silence in self.server.get("/api/v2/silences", list[_Silence]):
            with contextlib.suppress(Unreadable):  # it has expired already
                self.server.text(f"/api/v2/silence/{quote(silence.id, safe='')}", "DELETE")
        self._earlier: set[tuple[str, str]] = set()
        self.channels: set[str] = set()
        """Those to which it has had anything to send since the fault began."""

    def note_calm(self) -> None:
        """Take what it holds now, and its failures so far, as unrelated to the next fault."""
        self._earlier = {alert.identity for group in self._groups() for alert in group.alerts}
        self._failures = self._failed_deliveries()
        self.channels = set()

    def _groups(self) -> list[AlertGroup]:
        return self.server.get("/api/v2/alerts/groups", list[AlertGroup])

    def _failed_deliveries(self) -> Counter[str]:
        return alertmanager.failed_deliveries(self.server.text("/metrics"))

    def held(self, rules: dict[str, Rule]) -> Iterator[tuple[str, Held]]:
        """Yield each new alert on each of its routes, with the key of its rule."""
        groups = self._groups()
        alerts = {alert.fingerprint: alert for group in groups for alert in group.alerts}
        failing = set(self._failed_deliveries() - self._failures) if alerts else set()
        errors = self._logged_errors() if failing else []

        def needs_s(alert: HeldAlert) -> float:
            key = alert.annotations.get(RULE_NOTE)
            if key and key not in rules:  # it is about the machine, so it may never really fire
                return math.inf
            return rules[key].waits_s if key and alert.identity not in self._earlier else 0.0

        for group in groups:
            route = self._routes.get(group.receiver.name, Route(group.receiver.name))
            self.channels.update(destination.channel for destination in route.destinations)
            named = re.compile(rf"{re.escape(group.receiver.name)}\b")
            own_errors = [error[1] for error in errors if named.search(error[0])]
            # A URL may have a key.
            log = (
                _URL.sub("(its URL)", own_errors[-1].replace(group.receiver.name, route.receiver))
                if own_errors
                else ""
            )
            own_failing = failing if own_errors or not errors else ()
            new = [alert for alert in group.alerts if alert.identity not in self._earlier]
            for alert in new:
                inhibitors = (alerts[other] for other in alert.status.inhibited_by if other in alerts)
                by_name = {other.labels.get("alertname", "an alert"): needs_s(other) for other in inhibitors}
                joins_group = len(new) < len(group.alerts)
                held = Held(self.configuration, route, joins_group, by_name, own_failing, log)
                yield alert.annotations.get(RULE_NOTE, ""), held

    def _logged_errors(self) -> list[re.Match[str]]:
        monitor = self.server.monitor
        facts = self._runner.ask(monitor.host, "after_boot", {"units": [monitor.unit]}, BootFacts)
        return list(filter(None, map(_SEND_ERROR.fullmatch, facts.journals.get(monitor.unit, ()))))


class ShortenedPrometheus(Shortened):
    """A Prometheus that scrapes often, and whose rules fire at once. It remembers their real waits."""

    def start(self) -> None:
        """Load the copies of its configuration and its rules."""
        self._await(lambda: self.server.text("/-/ready"))
        groups = self._groups()
        self.rules = {
            key: rule for key, rule in prometheus.rules_of(groups).items() if not rule.is_about_machine
        }
        rule_files = list(dict.fromkeys(group.file for group in groups.groups))
        files = self.server.files(rule_files)
        self.configuration = File(self.server.monitor.host, files.main)
        copies = {path: read_settings(text) for path, text in files.texts.items()}
        settings = copies[files.main]
        self._scrapes_s = prometheus.scrape_intervals_s(settings)
        self.forwards = bool(mappings(settings, "remote_write"))
        """Whether it sends its samples to another server, which may have rules of its own."""
        self._has_jobs = bool(mappings(settings, "scrape_configs"))
        prometheus.shorten_configuration(settings)
        for path in rule_files:
            prometheus.shorten_rules(copies[path], path)
        self._cover({path: written(copy) for path, copy in copies.items()})
        self._covered_s = time.time()
        self._earlier: set[object] | None = None

    def await_samples(self) -> None:
        """Wait until it has loaded the copies, and has scraped each target since."""

        def has_loaded() -> bool:
            return all(RULE_NOTE in rule.annotations for _key, _group, rule in self._groups().by_key())

        def has_scraped() -> bool:
            targets = self.server.get("/api/v1/targets?state=active", Targets)
            self.has_slow_targets = bool(targets.slow)
            quick = [target for target in targets.active if target not in targets.slow]
            are_scraped = all(target.last_scrape.timestamp() >= self._covered_s for target in quick)
            return are_scraped and (bool(quick) or not self._has_jobs)

        self._await(has_loaded, "has not loaded the copies of its rules")
        self._await(has_scraped, "does not scrape its targets")

    def _groups(self) -> Groups:
        return self.server.get("/api/v1/rules", Groups)

    def note_calm(self) -> None:
        """Take the alerts that fire now as unrelated to the next fault."""
        alerts = [(key, alert) for key, _group, rule in self._groups().by_key() for alert in rule.alerts]
        self.firing_anyway = {
            self.rules[key].name
            for key, alert in alerts
            if key in self.rules and (self.rules[key].may_be_about_site(alert) or self._is_new(key, alert))
        }
        """The rules that may be about the next fault, but cannot show it. Some are left from the last."""
        self._earlier = {_identity(key, alert) for key, alert in alerts}
        addresses = self.server.get("/api/v1/alertmanagers", Alertmanagers).active
        self.alertmanagers = [Destination.at(address.url) for address in addresses]

    def _is_new(self, key: str, alert: Alert) -> bool:
        return self._earlier is not None and _identity(key, alert) not in self._earlier

    def firing(self, held: Sequence[tuple[str, Held]] = ()) -> Iterator[Firing]:
        """Yield the rules with new alerts, each with what the Alertmanagers hold of it."""
        for key, _group, stated in self._groups().by_key():
            new = [one for one in stated.alerts if self._is_new(key, one)]
            if new and key in self.rules:
                first = min(new, key=lambda alert: alert.active_at)
                scrapes_s = self.rules[key].scrapes_s(first, self._scrapes_s)
                own = [one for of_rule, one in held if of_rule == key]
                since_s = first.active_at.timestamp()
                yield Firing(
                    key, self.rules[key], since_s, scrapes_s, self.configuration, self.alertmanagers, own
                )

    def idle_rules(self) -> Iterator[tuple[Rule, str]]:
        """Yield the rules that cannot match, each with a clause on why."""
        for key, _group, stated in self._groups().by_key():
            if stated.last_error and key in self.rules:
                yield self.rules[key], f"{stated.name} fails with: {stated.last_error}"
        selections = [(rule, selector) for rule in self.rules.values() for selector in rule.selectors]
        for rule, selector in selections[:MAX_SELECTORS]:
            # A typing mistake in a label is told from an exporter that the site lacks by the bare name.
            query = f"count({selector.partition('{')[0]}) unless count({selector})"
            if self.server.get(f"/api/v1/query?query={quote(query)}", Series).result:
                yield rule, f"{rule.name} asks for {selector}, and no series has these labels"
