# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The key `units` of a twin's `system.yml`: fill it in once, and later say where it differs from the site."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence

import yaml

from ...module_utils.words import listed
from .open_line import OPEN_UNITS, with_lines
from .running import Survey

MAX_NAMED = 6
TIME_TO_SERVE = "60s"

Tiers = Mapping[str, Sequence[str]]


def tier_lines(tiers: Tiers) -> list[str]:
    """Return each tier as a line of YAML."""
    return [f"{_as_yaml([name])[1:-1]}: {_as_yaml(units)}" for name, units in tiers.items()]


def _as_yaml(names: Sequence[str]) -> str:
    return yaml.safe_dump(list(map(str, names)), default_flow_style=True, width=10**6).strip()


def managed_lines(managed: Sequence[str]) -> list[str]:
    """Return the key `managed` as a line of YAML; nothing without any such unit."""
    comment = "FILL IN: these run on some hosts only, so a cluster manager seems to start them"
    return [f"managed: {_as_yaml(managed)} # {comment}"] if managed else []


def single_point_lines(tiers: Sequence[str]) -> list[str]:
    """Return the key `single_points` as a line of YAML; nothing without any such tier."""
    times = ", ".join(f"{_as_yaml([name])[1:-1]}: {TIME_TO_SERVE}" for name in tiers)
    comment = "only one host, which must serve again by itself within this time"
    return [f"single_points: {{{times}}} # {comment}"] if tiers else []


def with_tiers(content: bytes, tiers: Tiers, further: Sequence[str] = ()) -> bytes:
    """Return a `system.yml` with tiers and some `further` lines in place of its open line. Pure."""
    lines = [
        "units: # what the playbooks have started, by tier",
        *(f"  {line}" for line in tier_lines(tiers)),
        *further,
    ]
    return with_lines(content, OPEN_UNITS, lines)


def additions(rows: Sequence[str]) -> Iterator[str]:
    """Yield a sentence on the services that are tested although `system.yml` does not list them."""
    if rows:
        yield (
            f"Also tested, although system.yml does not list them: {listed(_few(rows))}. "
            f"To leave one out: left_out: {{{rows[0]}: REASON}}"
        )


def differences(
    listed_units: Mapping[str, Sequence[str]],
    surveys: Mapping[str, Survey],
    is_left_out: Callable[[str, str], bool] = lambda _host, _unit: False,
) -> Iterator[str]:
    """Yield a sentence each on unlisted services, on containers without a row, and on missing units. Pure."""
    unlisted: dict[str, list[str]] = {}
    missing: dict[str, list[str]] = {}
    rootless: dict[str, list[str]] = {}
    for host, survey in surveys.items():
        for user in survey.rootless_users:
            rootless.setdefault(user, []).append(host)
        for service in survey.left_out(listed_units[host]):
            if not is_left_out(host, service):
                unlisted.setdefault(service, []).append(host)
        for unit in listed_units[host]:
            if not survey.has_unit(unit):
                missing.setdefault(unit, []).append(host)
    if unlisted:
        yield f"No tier lists {on_hosts(unlisted)}. Faults and the judge leave such services out."
    if rootless:
        yield f"The rootless containers of {on_hosts(rootless)} have no row. A Quadlet would have one."
    if missing:
        yield f"There is no unit {on_hosts(missing)}. A run needs every listed unit."


def on_hosts(hosts_by_unit: Mapping[str, Sequence[str]]) -> str:
    """Return the first of some units, each with the first of its hosts."""
    return "; ".join(_few([f"{unit} on {listed(_few(hosts))}" for unit, hosts in hosts_by_unit.items()]))


def _few(names: Sequence[str]) -> list[str]:
    if len(names) <= MAX_NAMED:
        return list(names)
    return [*names[: MAX_NAMED - 1], f"{len(names) - MAX_NAMED + 1} more"]
