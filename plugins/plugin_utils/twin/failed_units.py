# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The units that the playbooks have left failed: which they are, and why. Pure."""

from __future__ import annotations

import re
import signal
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from ...module_utils.services import short_name
from ...module_utils.words import counted, listed
from ..diagnosis import places
from ..diagnosis.boots import outside_host
from ..diagnosis.diagnosis import Diagnosis
from ..diagnosis.down_unit import REFUSAL
from ..inputs.printable import printable
from ..inputs.secrets import text_without_secrets
from ..records.host_facts import UnitFacts
from ..records.log_lines import LogLine
from ..records.log_message import ERROR
from ..records.origins import Origin
from .deployed_units import FailedUnit
from .inherited_limits import limits_behind
from .kernel_limits import UNITS, beyond_containers
from .running import Survey, Unit, short_unit
from .units_key import on_hosts

LAST_LINES = 5
"""Only a unit's last words say why it has ended. It may have survived whatever it complained of before."""
MAX_QUOTED = 240
COMPLAINS_WITHIN_S = 1.0
CLOCK_ERROR_S = 0.2
_REFUSED_BY_PROXY = re.compile(r"(?i)alert[ _]access[ _]denied|\b403\b")
"""While the playbooks run, the proxy for downloads answers for every outside host."""
_ADDRESS = re.compile(r"localhost|\d+\.\d+\.\d+\.\d+|::1|\.sock")
_START = re.compile(r"Start(ing|ed) \S+\.(service|socket)\b")
_SYSTEMDS_OWN = re.compile(r"\S+\.(service|socket): |(Failed to \w+|Start(ing|ed)|Stopp(ing|ed)) \S+\.\w+\b")


def is_of_playbooks(unit: Unit) -> bool:
    """Return whether a unit is the work of the playbooks."""
    return unit.is_touched and not (unit.is_base or unit.is_transient)


def has_failed(unit: Unit) -> bool:
    """Return whether a unit has failed, or waits for a restart."""
    # A job that systemd restarts after each success also waits, but has not failed.
    return unit.state == "failed" or (unit.sub_state.startswith("auto-restart") and unit.result != "success")


def failed_units(survey: Survey) -> list[str]:
    """Return the playbooks' units on a host that have failed, or wait for a restart, by their short names."""
    return [short_unit(unit.name) for unit in survey.units if is_of_playbooks(unit) and has_failed(unit)]


def unsettled_units(earlier: Survey, now: Survey) -> list[Unit]:
    """Return the playbooks' units that may yet come up or fail: they wait for a restart, or have had one."""
    restarts = {unit.name: unit.restarts for unit in earlier.units}
    return [
        unit
        for unit in filter(is_of_playbooks, now.units)
        if unit.state != "failed" and (has_failed(unit) or unit.restarts > restarts.get(unit.name, 0))
    ]


@dataclass(frozen=True)
class Evidence:
    """What is known about a failed unit on a host."""

    host: str
    unit: Unit
    facts: UnitFacts
    journal: Sequence[LogLine]
    origins: Sequence[Origin]
    inside: Collection[str]
    """The names and addresses that the twin has."""
    refused: Mapping[float, str] = field(default_factory=dict)
    """The outside hosts that anything on the host has called, by the Unix time."""
    is_container: bool = True
    ceilings: Mapping[str, int] | None = None
    soft_limits: Mapping[str, int] | None = None
    memory_kills: int = 0

    @property
    def has_memory_limit(self) -> bool:
        """Whether the site itself may have limited the unit's memory, as any container's definition may."""
        return self.unit.has_memory_limit or self.facts.container is not None

    @property
    def last_words(self) -> list[LogLine]:
        """The last lines of the unit's program, since its last start that has any."""
        words: list[LogLine] = []
        has_started_again = False
        for line in self.journal:
            if _START.match(line.text):
                has_started_again = True
            elif not _SYSTEMDS_OWN.match(line.text) or "Failed at step" in line.text:
                words = [line] if has_started_again else [*words, line]
                has_started_again = False
        return words[-LAST_LINES:]


def explain(evidence: Evidence) -> FailedUnit:
    """Return a failed unit with its cause, its log and its tasks, and what in the twin keeps it down."""
    name = short_name(evidence.unit.name)
    words = evidence.last_words
    errors = [line for line in words if line.level == ERROR]
    quoted = (errors or words)[-1:]
    tasks = _tasks(evidence)
    diagnosis = Diagnosis(
        title=f"{name} has failed after the deployment",
        cause=f"{name} after the deployment",
        why=[f"{name} on {evidence.host} {_ending(evidence.unit)}."],
        log="".join(f"{name} on {evidence.host}: {printable(line.text, MAX_QUOTED)}" for line in quoted),
        where=places.first_few(map(places.origin_line, tasks)),
    )
    return FailedUnit(
        host=evidence.host,
        unit=evidence.unit.name,
        diagnosis=diagnosis,
        obstacle=_obstacle(evidence),
        tasks=tasks,
    )


def _ending(unit: Unit) -> str:
    if unit.result in ("exit-code", "start-limit-hit") and unit.exit_status:
        ending = f"exited with status {unit.exit_status}"
    elif unit.result in ("signal", "core-dump"):
        ending = f"was ended by signal {unit.exit_status}"
    elif unit.result == "success":
        ending = "has ended"
    else:
        ending = f"has failed with the result {printable(unit.result, 40)}"
    if unit.state != "failed":
        return f"{ending}, and keeps restarting"
    return f"{ending}, also after {counted(unit.restarts, 'restart')}" if unit.restarts else ending


def _tasks(evidence: Evidence) -> list[Origin]:
    """Return the tasks that wrote a unit's files, then the last that started it, then its configuration's."""
    facts = evidence.facts
    name = short_name(evidence.unit.name)
    own = [origin for origin in evidence.origins if origin.host == evidence.host]
    files = {path.removeprefix("/usr") for path in (facts.file, *facts.drop_ins)}
    names = {name}
    if facts.container:
        files = set(facts.container.compose_files)
        names = {facts.container.name, facts.container.compose_folder}
    writers = [one for one in own if one.verb == "wrote" and one.name.removeprefix("/usr") in files]
    starts = [one for one in own if one.verb != "wrote" and short_name(one.name.rstrip("/")) in names]
    program = re.split(r"[^A-Za-z0-9]", name)[0]
    folders = (f"/etc/{program}", f"/etc/default/{program}")
    settings = [one for one in own if one.verb == "wrote" and one.name.startswith(folders)]
    packages = [one for one in own if one.verb == "installed" and one.name.startswith(program)]
    return [*writers[:1], *settings[:1], *(starts[-1:] or packages[:1]), *writers[1:]]


def _obstacle(evidence: Evidence) -> str:
    """Return why a unit cannot run in a twin, if its last words show that."""
    lines = [line.text for line in evidence.last_words]
    if host := outside_host(lines, evidence.inside) or _unnamed_outside_host(evidence):
        return f"the twin's seal has kept it from reaching {printable(host, 253)}"
    unit = evidence.unit
    was_killed = unit.result == "oom-kill" or (unit.result == "signal" and unit.exit_status == signal.SIGKILL)
    if was_killed and evidence.memory_kills and not evidence.has_memory_limit:
        return "its host has run out of memory; raise resource_limits.memory, and create the twin again"
    if not evidence.is_container:
        return ""
    if limit := UNITS.get(unit.name) or beyond_containers("", "\n".join(lines)):
        return f"a container cannot {limit}; try `provider: vm`"
    for inherited in limits_behind("\n".join(lines), evidence.ceilings or {}, evidence.soft_limits or {}):
        return f"the hosts inherit this machine's limit on {inherited.subject}"
    return ""


def _unnamed_outside_host(evidence: Evidence) -> str:
    """Return whom the seal has refused just before a unit complained of a refusal, without naming a host."""
    for line in evidence.last_words:
        words = re.findall(r"[\w.-]+", line.text.lower())
        names_own_host = _ADDRESS.search(line.text) or not set(words).isdisjoint(evidence.inside)
        is_refusal = REFUSAL.search(line.text) or _REFUSED_BY_PROXY.search(line.text)
        if is_refusal and not names_own_host:
            for at_s, target in evidence.refused.items():
                if -CLOCK_ERROR_S <= line.at_s - at_s <= COMPLAINS_WITHIN_S:
                    return text_without_secrets(target)
    return ""


def failure_lines(failures: Sequence[FailedUnit]) -> Iterator[str]:
    """Yield each failed unit once, with its cause, its log and its tasks."""
    by_unit: dict[str, list[FailedUnit]] = {}
    for failure in failures:
        by_unit.setdefault(failure.unit, []).append(failure)
    for first, *others in by_unit.values():
        elsewhere = [f"It has also failed on {listed([one.host for one in others])}."] if others else []
        obstacle = [f"That is the twin's doing: {first.obstacle}."] if first.obstacle else []
        yield f"failed    {' '.join([*first.diagnosis.why, *elsewhere, *obstacle])}"
        if first.diagnosis.log:
            yield f"          log    {first.diagnosis.log}"
        yield from (f"          where  {place}" for place in first.diagnosis.where)


def sentences_on(units_by_host: Mapping[str, Sequence[str]]) -> Iterator[str]:
    """Yield a sentence on the failed units of some hosts, if there are any."""
    hosts_by_unit: dict[str, list[str]] = {}
    for host, units in units_by_host.items():
        for unit in units:
            hosts_by_unit.setdefault(printable(unit), []).append(printable(host))
    if hosts_by_unit:
        yield f"Already failed after the deployment: {on_hosts(hosts_by_unit)}."
