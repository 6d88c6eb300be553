# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a site's Prometheus says about its rules and targets, and its files with shorter waits. Pure."""

from __future__ import annotations

import math
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from pydantic import AwareDatetime, BaseModel, Field

from ...records.site_map import Figure
from .settings_files import DURATION, Settings, mappings, seconds, section, shorten

SCRAPE_S = 5.0
"""A scrape's timeout cannot be longer than its interval, and exporters need some time on a busy machine."""
EVALUATION_S = 1.0
DEFAULT_INTERVAL_S = 60.0
RULE_NOTE = "testbed_rule"
"""The annotation by which an alert in Alertmanager is traced to its rule. No route can match on it."""

_STRING = r""""(?:[^"\\]|\\.)*+"|'(?:[^'\\]|\\.)*+'|`[^`]*+`"""
_WINDOW = re.compile(rf"\[({DURATION})(?::[^\]]*+)?\]|\boffset ({DURATION})")
_AGE = re.compile(r"\btime\(\) - .*>", re.DOTALL)
_NEEDS_TWO_SAMPLES = re.compile(
    rf"\b(?:i?rate|increase|i?delta|deriv|changes|resets)\([^()\[\]]*+\[({DURATION})\]"
)
_OF_MACHINE = re.compile(
    r"\bnode_(?:cpu|load|memory|vmstat|pressure|disk|filesystem|context_switches|network|nf_conntrack|filefd|"
    r"time|boot_time|entropy|hwmon|edac|md_)"
)
_OF_REACH = re.compile(r"\b(?:absent|up\b|probe_)")
_NAME = r"[a-zA-Z_:][a-zA-Z0-9_:]*+"
_SELECTOR = re.compile(rf"\b{_NAME}\{{(?:{_STRING}|[^}}\"'`])*+\}}")


class Alert(BaseModel):
    """One series for which a rule's condition holds."""

    labels: dict[str, str]
    active_at: AwareDatetime = Field(alias="activeAt")


class StatedRule(BaseModel):
    """An alerting or a recording rule, as the API has it."""

    type: str
    name: str
    query: str
    duration: Figure = 0.0
    alerts: list[Alert] = []
    last_error: str = Field("", alias="lastError")
    annotations: dict[str, str] = {}


class Group(BaseModel):
    """Rules that are evaluated together."""

    name: str
    file: str
    interval: Figure
    rules: list[StatedRule]


class Groups(BaseModel):
    """The answer to `/api/v1/rules`."""

    groups: list[Group]

    def by_key(self) -> Iterator[tuple[str, Group, StatedRule]]:
        """Yield each alerting rule with its key and its group."""
        for group in self.groups:
            for place, rule in enumerate(group.rules):
                if rule.type == "alerting":
                    yield rule_key(group.file, group.name, place), group, rule


class Target(BaseModel):
    """Something that Prometheus scrapes."""

    last_error: str = Field("", alias="lastError")
    last_scrape: AwareDatetime = Field(alias="lastScrape")
    interval: str = Field("1m", alias="scrapeInterval")


class Targets(BaseModel):
    """The answer to `/api/v1/targets`."""

    active: list[Target] = Field(alias="activeTargets")

    @property
    def slow(self) -> list[Target]:
        """Those that are still scraped rarely, or that need longer than the short timeout."""
        return [
            target
            for target in self.active
            if seconds(target.interval) > SCRAPE_S or "deadline exceeded" in target.last_error
        ]


class _Address(BaseModel):
    url: str


class Alertmanagers(BaseModel):
    """The answer to `/api/v1/alertmanagers`."""

    active: list[_Address] = Field(alias="activeAlertmanagers")


class Series(BaseModel):
    """The answer to a query."""

    result: list[object]


@dataclass(frozen=True)
class Rule:
    """An alerting rule with its real waits."""

    name: str
    file: str
    query: str
    for_s: float
    evaluation_s: float
    parts: tuple[str, ...]
    """Its query and those of the recording rules behind that, without the values of labels."""

    @property
    def window_s(self) -> float:
        """How far it looks back. The age of something has no limit."""
        if any(map(_AGE.search, self.parts)):
            return math.inf
        return max(
            (seconds("".join(match)) for part in self.parts for match in _WINDOW.findall(part)), default=0.0
        )

    @property
    def is_about_machine(self) -> bool:
        """Whether it watches processors, memory or disks. A twin shares these with all other labs."""
        return any(map(_OF_MACHINE.search, self.parts)) and not any(map(_OF_REACH.search, self.parts))

    @property
    def waits_s(self) -> float:
        """The longest time from the sample that meets its condition until it fires."""
        evaluations = math.ceil(self.for_s / self.evaluation_s) if self.evaluation_s else 0
        return (1 + evaluations) * self.evaluation_s

    def may_be_about_site(self, alert: Alert) -> bool:
        """Return whether an alert says that something is out of reach, other than one host's exporter."""
        is_of_exporter = "instance" in alert.labels and "probe_" not in " ".join(self.parts)
        return any(map(_OF_REACH.search, self.parts)) and not is_of_exporter

    def scrapes_s(self, alert: Alert, by_job: Mapping[str, float]) -> tuple[float, float]:
        """Return the shortest and the longest interval of the jobs that may be behind one of its alerts."""
        named = [alert.labels["job"]] if "job" in alert.labels else re.findall(r'\bjob="([^"]*)"', self.query)
        intervals_s = [by_job[job] for job in named if job in by_job] or by_job.values()
        return min(intervals_s), max(intervals_s)

    def lacks_samples(self, scrape_s: float) -> bool:
        """Return whether a rate's window holds two samples too rarely for it to fire at this interval."""
        windows_s = map(seconds, _NEEDS_TWO_SAMPLES.findall(" ".join(self.parts)))
        stays_true = self.for_s >= scrape_s
        return any(window_s <= scrape_s or (stays_true and window_s < 2 * scrape_s) for window_s in windows_s)

    @property
    def selectors(self) -> list[str]:
        """The parts of its query that choose series by their labels, unless it looks for missing ones."""
        return [] if "absent" in self.query else _SELECTOR.findall(self.query)


def rule_key(file: str, group: str, place: int) -> str:
    """Return what identifies a rule both in its file and in the API."""
    return f"{file} {group} {place}"


def rules_of(groups: Groups) -> dict[str, Rule]:
    """Return the alerting rules by their keys."""
    recorded: dict[str, list[str]] = {}
    for group in groups.groups:
        for rule in group.rules:
            if rule.type == "recording":
                recorded.setdefault(rule.name, []).append(rule.query)
    return {
        key: Rule(
            rule.name, group.file, rule.query, rule.duration, group.interval, _parts(rule.query, recorded)
        )
        for key, group, rule in groups.by_key()
    }


def _parts(query: str, recorded: Mapping[str, Sequence[str]]) -> tuple[str, ...]:
    queries = [_without_strings(query)]
    followed: set[str] = set()
    for text in queries:  # which grows
        names = (set(re.findall(_NAME, text)) & recorded.keys()) - followed
        followed |= names
        queries += [_without_strings(further) for name in names for further in recorded[name]]
    return tuple(queries)


def _without_strings(query: str) -> str:
    return re.sub(_STRING, '""', query)


def scrape_intervals_s(settings: Settings) -> dict[str, float]:
    """Return the interval of each job by its name."""
    usual_s = seconds(section(settings, "global").get("scrape_interval")) or DEFAULT_INTERVAL_S
    jobs = mappings(settings, "scrape_configs")
    by_job = {str(job.get("job_name")): seconds(job.get("scrape_interval")) or usual_s for job in jobs}
    return by_job or {"": usual_s}


def shorten_configuration(settings: Settings) -> None:
    """Let Prometheus scrape and evaluate often."""
    shared = section(settings, "global")
    shorten(shared, "evaluation_interval", EVALUATION_S, DEFAULT_INTERVAL_S)
    shorten(shared, "scrape_interval", SCRAPE_S, DEFAULT_INTERVAL_S)
    for part in (shared, *mappings(settings, "scrape_configs")):
        shorten(part, "scrape_interval", SCRAPE_S)
        shorten(part, "scrape_timeout", SCRAPE_S)


def shorten_rules(settings: Settings, file: str) -> None:
    """Let the rules of a file fire at once, and end at once. Their conditions stay as they are."""
    for group in mappings(settings, "groups"):
        shorten(group, "interval", EVALUATION_S)
        for place, rule in enumerate(mappings(group, "rules")):
            if "alert" in rule:
                rule.pop("for", None)
                rule.pop("keep_firing_for", None)
                section(rule, "annotations")[RULE_NOTE] = rule_key(file, str(group.get("name")), place)
