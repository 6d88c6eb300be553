# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The status of a cluster, from its hosts' answers, which are not trusted. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, Literal

from pydantic import BaseModel

from ..inputs.exit_status import ExitStatus
from ..inputs.printable import printable

MAX_FAULTS = 100
RESET_IS_DUE = "A reset is due. `testbed up`, `run` and `grid` do it first."
Answer = Mapping[str, Any]


class ActiveFault(BaseModel):
    """A fault on one host; what an earlier fault has left behind has no run and no times."""

    id: str
    type: str
    run: str | None
    since: str | None
    until: str | None


class SystemHealth(BaseModel):
    """The health of one system on one host."""

    healthy: bool
    leader: bool
    error: str | None


class HostStatus(BaseModel):
    """One node or observer; `error` says why it gave no answer. A `job` is healthy once it has succeeded."""

    name: str
    address: str
    observer: bool
    job: bool
    status: Literal["healthy", "unhealthy", "unreachable"]
    error: str | None
    started_at: str | None
    locked: bool
    systems: dict[str, SystemHealth]
    faults: list[ActiveFault]


class ClusterStatus(BaseModel):
    """What `testbed status --json` prints. A cluster is `down` if no host answers."""

    cluster: str
    provider: str
    status: Literal["healthy", "degraded", "down"]
    started_at: str | None
    reset_is_due: bool = False
    """Whether a grid or a search has ended without the last reset of a twin, or is still running. The
    same holds for a deployment that has not finished.
    """
    problems: list[str] = []
    """What is wrong with the deployment of a twin, whatever its hosts answer."""
    nodes: list[HostStatus]

    @property
    def exit_status(self) -> int:
        """The status with which the command ends."""
        statuses = {host.status for host in self.nodes}
        if "unreachable" in statuses:
            return ExitStatus.UNREACHABLE
        return ExitStatus.CLUSTER_NOT_HEALTHY if "unhealthy" in statuses or self.problems else 0


def cluster_status(answers: Sequence[Answer]) -> ClusterStatus:
    """Return the status of a cluster, given what `ask_status.yml` has written."""
    hosts = [_host_status(answer) for answer in answers]
    statuses = {host.status for host in hosts}
    status: Literal["healthy", "degraded", "down"] = "degraded"
    problems = [printable(problem, 500) for problem in answers[0].get("problems", ())]
    if statuses == {"healthy"} and not problems:
        status = "healthy"
    elif statuses == {"unreachable"}:
        status = "down"
    return ClusterStatus(
        cluster=answers[0]["cluster"],
        provider=answers[0]["provider"],
        status=status,
        started_at=min(filter(None, (host.started_at for host in hosts)), default=None),
        reset_is_due=any(answer.get("reset_is_due") for answer in answers),
        problems=problems,
        nodes=hosts,
    )


def _host_status(answer: Answer) -> HostStatus:
    info = answer["fault_info"]
    systems = {result["item"]: _health(result) for result in answer["healthy"]}
    listed = info.get("faults")
    faults = listed[:MAX_FAULTS] if isinstance(listed, list) else []
    status: Literal["healthy", "unhealthy", "unreachable"] = "unreachable"
    error = _text(info.get("msg")) or "a fault keeps it from answering"
    if "lock" in info:
        status = "healthy" if all(health.healthy for health in systems.values()) else "unhealthy"
        error = ""
    return HostStatus(
        name=answer["name"],
        address=answer["address"],
        observer=answer["is_observer"],
        job=answer["is_job"],
        status=status,
        error=error or None,
        started_at=_text(info.get("enrolled")),
        locked=bool(info.get("lock")),
        systems=systems,
        faults=[_fault(fault) for fault in faults if isinstance(fault, dict)],
    )


def _health(result: Answer) -> SystemHealth:
    health = result.get("health")
    if not isinstance(health, dict):
        return SystemHealth(healthy=False, leader=False, error=_text(result.get("msg")) or "no answer")
    return SystemHealth(
        healthy=health.get("healthy") is True,
        leader=health.get("leader") is True,
        error=_text(health.get("error")),
    )


def _fault(fault: Answer) -> ActiveFault:
    return ActiveFault(
        id=_text(fault.get("fault") or fault.get("trace")) or "",
        type=_text(fault.get("type")) or "",
        run=_text(fault.get("run")),
        since=_text(fault.get("since")),
        until=_text(fault.get("until")),
    )


def _text(value: object) -> str | None:
    return " ".join(printable(str(value), 200).split()) if value else None


def status_lines(status: ClusterStatus) -> list[str]:
    """Return the status for a terminal: a line for the cluster, one for each host, and one for each fault."""
    due = [RESET_IS_DUE] if status.reset_is_due else []
    if status.status == "down":
        return [
            f"{status.cluster} ({status.provider}) is down: no host answers. `testbed up` starts it.",
            *(f"{host.name}: {host.error}" for host in status.nodes[:1]),
            *due,
        ]
    since = f", started at {_time(status.started_at)}" if status.started_at else ""
    lines = [f"{status.cluster} ({status.provider}) is {status.status}{since}", *status.problems, *due, ""]
    name_width = max(len(host.name) for host in status.nodes)
    address_width = max(len(host.address) for host in status.nodes)
    for host in status.nodes:
        state = "finished" if host.job and host.status == "healthy" else host.status
        columns = f"{host.name:<{name_width}}  {host.address:<{address_width}}  {state:<11}"
        lines.append(f"{columns}  {_details(host)}".rstrip())
    faults = [
        f"{host.name:<{name_width}}  {_fault_words(one)}" for host in status.nodes for one in host.faults
    ]
    return [*lines, "", "Active faults:" if faults else "No fault is active.", *faults]


def _details(host: HostStatus) -> str:
    parts = ["observer"] if host.observer else []
    for name, health in host.systems.items():
        if not health.healthy:
            parts.append(f"{name} ({health.error or 'not healthy'})")
        else:
            parts.append(f"{name} (leader)" if health.leader else name)
    if host.locked:
        parts.append("locked")
    return ", ".join(filter(None, [*parts, host.error]))


def _fault_words(fault: ActiveFault) -> str:
    if not fault.run or not fault.until:
        return f"{fault.id} is left over; `testbed heal` removes it"
    return f"{fault.id} ({fault.type}) until {_time(fault.until)}, of the run {fault.run}"


def _time(iso: str) -> str:
    return f"{iso[:19].replace('T', ' ')} UTC"
