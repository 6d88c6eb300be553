# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The units that the playbooks have left in a failed state. They are named, and change no verdict. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from ...module_utils.words import listed
from ..inputs.printable import printable
from .running import Survey, short_unit
from .units_key import on_hosts


def failed_units(survey: Survey) -> list[str]:
    """Return the playbooks' units on a host that have failed, or wait for a restart, by their short names."""
    names = []
    for unit in survey.units:
        # A job that systemd restarts after each success also waits, but has not failed.
        has_failed = unit.state == "failed" or (unit.sub_state == "auto-restart" and unit.result != "success")
        if has_failed and unit.is_touched and not (unit.is_base or unit.is_transient):
            names.append(short_unit(unit.name))
    return names


def memory_advice(surveys: Mapping[str, Survey], file: str) -> Iterator[str]:
    """Yield a sentence if hosts with a failed unit have run out of memory."""
    if hosts := [printable(host) for host, own in surveys.items() if own.memory_kills and failed_units(own)]:
        yield (
            f"The kernel has killed processes on {listed(hosts)} for lack of memory. "
            f"Raise resource_limits.memory in {file}, and run `testbed down` and `testbed up`."
        )


def sentences_on(units_by_host: Mapping[str, Sequence[str]]) -> Iterator[str]:
    """Yield a sentence on the failed units of some hosts, if there are any."""
    hosts_by_unit: dict[str, list[str]] = {}
    for host, units in units_by_host.items():
        for unit in units:
            hosts_by_unit.setdefault(printable(unit), []).append(printable(host))
    if hosts_by_unit:
        yield (
            f"Already failed after the deployment: {on_hosts(hosts_by_unit)}. "
            "Only units that a tier lists count for a verdict."
        )
