# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What runs on the hosts of a twin, and which of it is the work of the playbooks."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Annotated

from pydantic import BaseModel, Field, ValidationError

from ...module_utils.faults._process_words import UNIT_TYPES
from ...module_utils.lab.command import LabError
from ...module_utils.linux.hosted_units import is_hosted
from ...module_utils.linux.processes import PROTECTED_UNITS
from ...module_utils.linux.socket_activation import AT_BOOT
from ..engine.answers import Answer, problem_of
from ..engine.hosts import Host
from ..records.site_map import Text

SERVICE = ".service"
# The base system of a server or a cloud image. Each name is exact, so that it takes no unit of the user's.
BASE_UNITS = frozenset({
    "dbus", "dbus-broker", "ssh", "sshd", "sshd-keygen", "sshd-unix-local", "sshd-vsock", "cron", "crond",
    "anacron", "atd", "rsyslog", "syslog", "console-getty",
    "polkit", "packagekit", "unattended-upgrades", "apt-daily", "apt-daily-upgrade",
    "networking", "NetworkManager", "NetworkManager-dispatcher", "NetworkManager-wait-online",
    "cloud-config", "cloud-final", "cloud-init", "cloud-init-hotplugd", "cloud-init-local", "cloud-init-main",
    "cloud-init-network", "qemu-guest-agent", "acpid", "irqbalance", "haveged", "uuidd", "auditd", "chrony",
    "chronyd", "ntp", "ntpsec", "firewalld", "emergency", "rescue",
    "containerd", "podman", "netavark-dhcp-proxy", "netavark-firewalld-reload",  # they only serve an engine
    "apache-htcacheclean",  # installing apache2 starts it, although the package leaves it disabled
})  # fmt: skip
BASE_TEMPLATES = frozenset({
    "ssh", "sshd", "sshd-keygen", "sshd-unix-local", "sshd-vsock", "getty", "container-getty", "serial-getty",
    "user", "user-runtime-dir", "ifup",
})  # fmt: skip
"""Those of the base system that have instances, such as `user@1000`."""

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
    result: str = "success"
    exit_status: int = 0
    restarts: int = 0
    """How often systemd has restarted it by itself."""
    has_memory_limit: bool = False
    aliases: list[UnitName] = []
    is_one_shot: bool = False
    is_transient: bool = False
    file_state: str = "enabled"
    is_triggered: bool = False
    sockets: list[UnitName] = []
    """The socket units that start it."""
    starts_instances: bool = False
    """Whether it is a socket that starts another service for each connection."""
    is_of_package: bool = False
    """Whether its file is where packages have theirs."""
    is_own_file: bool = False
    """Whether its file is where an administrator puts one."""
    is_touched: bool = True
    programs: list[str] = []
    """The names of its processes."""

    @property
    def is_base(self) -> bool:
        """Whether every server has it, whatever its purpose."""
        if is_hosted(self.name):
            return False
        stem, has_instance, _instance = self.name.rpartition(".")[0].partition("@")
        if stem.startswith("systemd-"):  # too many to list; one of the user's has its file elsewhere
            return not self.is_own_file
        return stem.startswith("foundation-testbed-") or stem in (
            BASE_TEMPLATES if has_instance else BASE_UNITS
        )

    @property
    def is_daemon(self) -> bool:
        """Whether it is a service that is meant to keep running."""
        return self.name.endswith(SERVICE) and not self.is_one_shot

    @property
    def is_on_demand(self) -> bool:
        """Whether a socket, a timer or a path starts it, and a boot does not."""
        return self.is_triggered and not self.file_state.startswith(AT_BOOT)

    @property
    def is_open_socket(self) -> bool:
        """Whether it is a socket that listens because of the playbooks."""
        return (
            self.name.endswith(".socket") and self.state == "active" and self.is_touched and not self.is_base
        )

    @property
    def is_running(self) -> bool:
        """Whether it is a daemon with a process; it may still be starting."""
        return self.is_daemon and self.sub_state in ("running", "reload", "start", "start-post")


class RunFolder(BaseModel):
    """A folder, by its path below /run."""

    path: Text
    uid: int
    gid: int
    mode: int


class Survey(BaseModel):
    """One host's units in the order of their start, its listening TCP ports, and its addresses."""

    units: list[Unit]
    real_names: dict[str, UnitName] = {}
    """For each unit in `system.yml` that exists, the name that systemd has for it."""
    disabled_names: list[str] = []
    """Those of the `real_names` that do not start at boot."""
    rootless_users: list[Text] = []
    """Those with a container that none of their services holds."""
    ports: list[int] = []
    addresses: list[str] = []
    run_folders: list[RunFolder] = []
    memory_kills: int = 0

    @property
    def services(self) -> list[str]:
        """The services that run because of the playbooks, or that their first request will start."""
        return [unit.name for unit in self.units if self._is_service(unit)]

    def _is_service(self, unit: Unit) -> bool:
        if unit.is_base or unit.is_transient:  # a transient unit could not be started again
            return False
        if PROTECTED_UNITS.fullmatch(unit.name):  # no tier may list it
            return False
        if not unit.is_on_demand:
            return unit.is_running and unit.is_touched
        # Packages bring helpers behind sockets, which the site may never use, and which exit when idle.
        sockets = self._open_sockets(unit)
        is_of_package = unit.is_of_package and all(socket.is_of_package for socket in sockets)
        return unit.is_daemon and bool(sockets) and not is_of_package

    def _open_sockets(self, service: Unit) -> list[Unit]:
        """Return the playbooks' sockets that start a service for all of their connections."""
        sockets = (unit for unit in self.units if unit.name in service.sockets)
        return [socket for socket in sockets if socket.is_open_socket and not socket.starts_instances]

    @property
    def disabled_services(self) -> list[str]:
        """Those of the `services` that neither a boot nor a socket starts, by their short names."""
        return [
            short_unit(unit.name)
            for unit in self.units
            if unit.name in self.services and unit.file_state == "disabled" and not unit.is_on_demand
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
        return self._without(self.services, listed_units)

    def left_out(self, listed_units: Collection[str]) -> list[str]:
        """Return the `unlisted` services, and whatever else a socket of the playbooks starts."""
        names = self.services
        for unit in self.units:
            is_behind_socket = unit.is_daemon and not unit.is_base and bool(self._open_sockets(unit))
            if is_behind_socket or (unit.is_open_socket and unit.starts_instances):
                names.append(unit.name)
        return self._without(dict.fromkeys(names), listed_units)

    def _without(self, names: Iterable[str], listed_units: Collection[str]) -> list[str]:
        listed = {short_unit(self.real_names.get(unit, unit)) for unit in listed_units}
        return [name for name in map(short_unit, names) if name not in listed]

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


def wake_units(
    hosts: Iterable[Host], surveys: Mapping[str, Survey], units: Mapping[str, Sequence[str]]
) -> None:
    """Start those of each host's `units` that wait behind their sockets, so that a map shows them.

    A unit that does not start is left to the next check of the site's health.
    """
    with_sockets = [host for host in hosts if any(unit.is_open_socket for unit in surveys[host.name].units)]
    ask_all(with_sockets, lambda host: host.ask("wake_units", {"units": list(units[host.name])}))
