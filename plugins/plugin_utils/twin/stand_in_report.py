# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a twin's stand-in server reports, with the names of the hosts and tasks behind it. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from pydantic import BaseModel

from ..cluster.site import Site
from ..records.stood_in import StoodIn
from ..users_ansible.outcome import TaskResult
from .stand_in_server.settings import is_among

CONTROLLER = "the controller"


class Notification(BaseModel):
    """A request from the address `caller` to a notified host."""

    wall_s: float
    caller: str
    host: str


class Attempt(BaseModel):
    """One order of a certificate, with its `status` in ACME's words."""

    wall_s: float
    names: list[str]
    caller: str
    agent: str
    status: str
    problem: str
    answered_at: list[str]
    """The addresses that have answered its challenges."""
    is_checked: bool
    """Whether the stand-in has really asked for the challenge of each name."""


class Report(BaseModel):
    """The address that has ordered each name, and the notifications since the server has started."""

    orders: dict[str, str]
    notifications: list[Notification]
    attempts: list[Attempt] | None = None
    """None from the server of a release up to 0.31."""


def configured_entries(site: Site) -> Iterator[StoodIn]:
    """Yield what a twin stands in for even if no task asks for it: a job may do so during a run."""
    stand_ins = site.twin.stand_ins
    if stand_ins.certificates:
        yield StoodIn(kind="certificates")
    for host in stand_ins.notifications:
        yield StoodIn(kind="notifications", name=host)


def is_outdated(entry: StoodIn, site: Site) -> bool:
    """Return whether `cluster.yml` no longer has the stand-in of a certificate or a notification."""
    stand_ins = site.twin.stand_ins
    if entry.kind == "notifications":
        return not is_among(entry.name, stand_ins.notifications)
    return entry.kind == "certificates" and not stand_ins.certificates


def callers_of(site: Site) -> dict[str, str]:
    """Return who is behind each address from which a stand-in may be called."""
    callers = {str(gateway.ip): CONTROLLER for gateway in site.gateways}
    for name, host in site.hosts.items():
        callers |= {str(interface.ip): name for interface in host.interfaces.values()}
    return callers


def reported_entries(report: Report, site: Site, tasks: Sequence[TaskResult]) -> Iterator[StoodIn]:
    """Yield the ordered names, and each notification with the task that ran meanwhile."""
    callers = callers_of(site)
    for name, address in report.orders.items():
        yield StoodIn(kind="certificates", name=name, caller=callers.get(address, address))
    for notification in report.notifications:
        caller = callers.get(notification.caller, notification.caller)
        task = _task_at(notification.wall_s, caller, tasks)
        yield StoodIn(kind="notifications", name=notification.host, caller=caller, task=task)


def _task_at(wall_s: float, caller: str, tasks: Sequence[TaskResult]) -> str:
    """Return the caller's task at some time, or else that of another host, which may have delegated it."""
    running = [task for task in tasks if task.began_wall_s <= wall_s <= task.ended_wall_s]
    own = [task for task in running if task.host == caller]
    return next((task.name for task in (*own, *running)), "")
