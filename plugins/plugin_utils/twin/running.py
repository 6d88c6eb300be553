# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What runs on the hosts of a twin, and which of it is the work of the playbooks."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from fnmatch import fnmatchcase
from typing import Annotated

from pydantic import BaseModel, Field, ValidationError

from ...module_utils.faults._process_words import UNIT_TYPES
from ...module_utils.lab.command import LabError
from ..engine.answers import Answer, problem_of
from ..engine.hosts import Host

SERVICE = ".service"
# The base system of a server or a cloud image, and the testbed itself.
BASE_UNITS = (
    "foundation-testbed-*", "systemd-*", "dbus", "dbus-broker", "ssh", "sshd", "ssh@*", "sshd@*", "cron",
    "anacron", "atd", "rsyslog", "syslog", "*getty", "*getty@*", "user@*", "user-runtime-dir@*", "polkit",
    "packagekit", "unattended-upgrades", "apt-daily*", "networking", "ifup@*", "NetworkManager*", "cloud-*",
    "qemu-guest-agent", "acpid", "irqbalance", "haveged", "uuidd", "auditd", "chrony", "ntp", "ntpsec",
    "crond", "chronyd", "firewalld", "emergency", "rescue",
    "apache-htcacheclean",  # installing apache2 starts it, although the package leaves it disabled
)  # fmt: skip

UnitName = Annotated[str, Field(pattern=r"^[A-Za-z0-9:_.@\\-]{1,255}$")]


def short_unit(name: str) -> str:
    """Return the name of a service as users write it, unless systemd would take that for another unit."""
    short = name.removesuffix(SERVICE)
    return name if short.endswith(UNIT_TYPES) else short


class Unit(BaseModel):
    """A unit of systemd. It `is_touched` if the playbooks have installed, started or reconfigured it."""

    name: UnitName
    state: str = "active"
    sub_state: str = "running"
    is_one_shot: bool = False
    is_transient: bool = False
    file_state: str = "enabled"
    is_triggered: bool = False
    is_touched: bool = True
    programs: list[str] = []
    """The names of its processes."""

    @property
    def is_base(self) -> bool:
        """Whether every server has it, whatever its purpose."""
        return any(fnmatchcase(self.name.rpartition(".")[0], pattern) for pattern in BASE_UNITS)

    @property
    def is_daemon(self) -> bool:
        """Whether it is a service that is meant to keep running."""
        return self.name.endswith(SERVICE) and not self.is_one_shot

    @property
    def is_on_demand(self) -> bool:
        """Whether a socket, a timer or a path starts it, and a boot does not."""
        return self.is_triggered and not self.file_state.startswith(("enabled", "generated"))

    @property
    def is_running(self) -> bool:
        """Whether it is a daemon with a process; it may still be starting."""
        return self.is_daemon and self.sub_state in ("running", "reload", "start", "start-post")


class Survey(BaseModel):
    """One host's units in the order of their start, its listening TCP ports, and its addresses."""

    units: list[Unit]
    real_names: dict[str, UnitName] = {}
    """For each unit in `system.yml` that exists, the name that systemd has for it."""
    disabled_names: list[str] = []
    """Those of the `real_names` that do not start at boot."""
    ports: list[int] = []
    addresses: list[str] = []

    @property
    def services(self) -> list[str]:
        """The services that run because of the playbooks.

        A transient one could not be started again, and one that starts on demand need not run.
        """
        return [
            unit.name
            for unit in self.units
            if unit.is_running
            and unit.is_touched
            and not (unit.is_base or unit.is_transient or unit.is_on_demand)
        ]

    @property
    def disabled_services(self) -> list[str]:
        """Those of the `services` that do not start at boot, by their short names."""
        return [
            short_unit(unit.name)
            for unit in self.units
            if unit.name in self.services and unit.file_state == "disabled"
        ]

    @property
    def disabled(self) -> set[str]:
        """The short names of the units that are known not to start at boot, whether or not they run."""
        return {*self.disabled_services, *map(short_unit, self.disabled_names)}

    @property
    def programs(self) -> list[str]:
        """The programs of the `services`, in the order in which these were started."""
        return [program for unit in self.units if unit.name in self.services for program in unit.programs]

    def unlisted(self, listed_units: Collection[str]) -> list[str]:
        """Return the `services` that are not among the listed units, by their short names."""
        listed = {short_unit(self.real_names.get(unit, unit)) for unit in listed_units}
        return [name for name in map(short_unit, self.services) if name not in listed]

    def has_unit(self, name: str) -> bool:
        """Return whether a listed unit exists."""
        return name in self.real_names or name in map(short_unit, self.services)


def ask_all(hosts: Iterable[Host], question: Callable[[Host], Answer]) -> dict[str, Answer]:
    """Ask all hosts at once; returns their answers by name."""
    by_name = {host.name: host for host in hosts}
    with ThreadPoolExecutor(len(by_name) or 1) as pool:
        return dict(zip(by_name, pool.map(question, by_name.values()), strict=True))


def survey_hosts(hosts: Iterable[Host], further: Sequence[str] = ()) -> dict[str, Survey]:
    """Return what runs on each host, and which `further` units it has; raises LabError."""
    surveys = {}
    for name, answer in ask_all(
        hosts, lambda host: host.ask("survey", {"named": [*host.settings.units, *further]})
    ).items():
        if problem := problem_of(answer):
            raise LabError(f"{name} does not list its services: {problem}")
        try:
            surveys[name] = Survey.model_validate(answer)
        except ValidationError:
            raise LabError(f"{name} does not list its services: its answer has an unexpected form") from None
    return surveys
