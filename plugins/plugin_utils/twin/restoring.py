# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Keep the deployed state of a twin, and return to it.

The copy of a host is that of its overlay's upper folder, taken under the cgroup freezer. A restore switches
all hosts off and marks them, and `Node.mount` finishes it. So after a kill, the next boot completes it.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from functools import cached_property
from hashlib import sha256
from pathlib import Path

from pydantic import ValidationError

from ...module_utils.containers.deployed_disks import DeployedDisks
from ...module_utils.containers.twin_state import DEPLOYED
from ...module_utils.lab.cgroup import Limits
from ...module_utils.lab.command import LabError
from ...module_utils.services import PeerGroup, short_name
from ...module_utils.waiting import wait_until
from ..engine.answers import Answer, problem_of
from ..engine.hosts import Host, Hosts
from ..engine.looking import WINDOW_S, Cartographer
from ..engine.trying_load import LoadTry, try_loads
from ..engine.wholeness import LEAST_WAIT_S, await_companions
from ..inputs.printable import printable
from ..records.judgement import LOAD_FAILS
from ..records.site_map import SiteMap
from ..site_map.wholeness import differences, has_links, stopped_units
from . import unfinished
from .deployed_state import DeployedHost, DeployedState, Lack, Readiness, lacks, reason_against_disks
from .filtered_ports import PortCheck, firewall_lacks
from .holders import await_settled_holders
from .running import Survey, ask_all, survey_hosts, wake_units
from .unaided_boot import LATE_START_S, BootLack, boot_lacks, program_lacks

ON_VMS = "only containers keep a copy of their disks"
NOT_HEALTHY = "the restored site is not healthy"
HELD_UP_S = 10.0
HEALTH_S = 30.0
"""How long a restored site may take to become healthy, besides the time that its own limits allow."""
HEALTH_AFTER_PLAYBOOKS_S = 90.0
CHAIN_S = 10.0
"""How long a site may take to serve again between two episodes, before it gets a reset instead."""
FLOATING_S = 5.0
"""How long a deployed site may take to choose who has a floating address; VRRP needs 3.6 s by default."""
POLL_S = 0.5
LOOK_S = 2.0
UNFINISHED = "restoring"
"""The file that marks a lab whose hosts may have booted, but lack their units."""


@dataclass
class Restorer:
    """The deployed state of one twin, in its lab's `folder`.

    `keep` notes what runs on the site's hosts, and copies their `disks`, which only containers have.
    `boot` starts them from the copies, and `await_unaided` shows what then comes back by itself.
    `start_units` starts the rest of what ran on them, and `await_deployed` waits for the site. If that is not
    enough, the caller runs the playbooks, and then `await_health`. No observer is restored.
    """

    folder: Path
    checksum: str
    hosts: Hosts
    names: Sequence[str]
    disks: DeployedDisks | None
    limits: Mapping[str, Limits]
    floating_addresses: Sequence[str] = ()
    loads: Sequence[LoadTry] = ()
    longest_outage_s: float = 0.0
    """What a failover may take. After a power cut, a cluster waits for the same leases to end."""
    time_to_serve_s: float = 0.0
    """The longest time that any of the `single_points` may take to serve again."""
    cartographer: Cartographer | None = None
    groups: Sequence[PeerGroup] = ()
    accepted: Mapping[str, str] = field(default_factory=dict)
    """The user's `accepted_differences`."""
    port_check: PortCheck | None = None

    def is_current(self) -> bool:
        """Return whether the lab has all that it can keep of a deployment of the present repository."""
        state = DeployedState.read(self.folder)
        return bool(state and state.checksum == self.checksum and self._obstacle(state) in ("", ON_VMS))

    def discard(self) -> None:
        """Forget the deployed state; raises LabError or OSError."""
        (self.folder / DEPLOYED).unlink(missing_ok=True)
        (self.folder / UNFINISHED).unlink(missing_ok=True)
        if self.disks:
            self.disks.discard()

    def keep(self) -> str:
        """Make the present state the deployed one; returns why copying has failed. Raises LabError."""
        self.discard()
        wait_until(lambda: len(self._held(self.survey())) == len(self.floating_addresses), FLOATING_S, POLL_S)
        surveys = self.survey()
        # The tiers get a new service only after its deployment.
        unlisted = {name: survey.services for name, survey in surveys.items()}
        units = {host.name: [*host.settings.units, *unlisted[host.name]] for host in self.site_hosts()}
        wake_units(self.site_hosts(), surveys, units)
        hosts = {name: DeployedHost.of(survey) for name, survey in surveys.items()}
        if self.port_check and self.disks:
            self.port_check.note(hosts)
        state = DeployedState(checksum=self.checksum, hosts=hosts, floating_addresses=self._held(surveys))
        state.deployed_at = datetime.now(UTC).strftime("%Y-%m-%d %H:%M UTC")
        if self.cartographer:
            state.site_map = replace(self.cartographer, unlisted=unlisted).sockets(WINDOW_S)
        state.without_disks = self._keep_disks(self.disks) if self.disks else ON_VMS
        state.write(self.folder)
        return state.without_disks if self.disks else ""

    @staticmethod
    def _keep_disks(disks: DeployedDisks) -> str:
        try:
            disks.keep()
        except (LabError, OSError) as error:  # such as a full disk; the deployment itself has succeeded
            disks.discard()
            return f"the deployed disks were not copied: {printable(error)}"
        return ""

    def confirm_companions(self, interrupted: Callable[[], bool]) -> None:
        """Note which programs last that had only just started at the deployment. `keep` waits for none."""
        state = DeployedState.read(self.folder)
        if state and state.site_map and self.cartographer:
            baseline = await_companions(state.site_map, self.cartographer, interrupted)
            if baseline != state.site_map:
                state.model_copy(update={"site_map": baseline}).write(self.folder)

    def load_problem(self) -> str:
        """Send the system's load a few times; returns how it has failed."""
        return try_loads(self.loads, self.hosts, self._agent)

    def survey(self) -> dict[str, Survey]:
        """Return what runs on each host; raises LabError."""
        return survey_hosts(self.site_hosts())

    def site_hosts(self) -> list[Host]:
        """Return the hosts without the observers."""
        return [self.hosts.by_name[name] for name in self.names]

    def _held(self, surveys: Mapping[str, Survey]) -> list[str]:
        held = {address for survey in surveys.values() for address in survey.addresses}
        return [address for address in self.floating_addresses if address in held]

    def switch_off(self) -> bool:
        """End the hosts if they can boot from copies; returns whether it has. Raises LabError or OSError."""
        if not self.disks or self._obstacle(DeployedState.read(self.folder)):
            return False
        self.disks.switch_off()
        return True

    def boot(self) -> str:
        """Boot the hosts from their copies; returns why there are none. Raises LabError or OSError."""
        state = DeployedState.read(self.folder)
        obstacle = self._obstacle(state)
        if obstacle or not (state and self.disks):
            if state:
                self._ask_readiness(state, unwanted={})  # a playbook may start units only on a change
            return obstacle
        (self.folder / UNFINISHED).touch()
        self.disks.restore(self.limits)
        unfinished.remember(self.folder, None)  # the disks are from before any failed try
        return ""

    def reboot(self) -> None:
        """Cut the power of all hosts, and boot them with their present disks. Raises LabError or OSError."""
        if self.disks:
            self.disks.reboot(self.limits)

    def await_unaided(self, interrupted: Callable[[], bool]) -> list[BootLack] | None:
        """Wait for a site that has booted, and start nothing; returns what it lacks, or None if not known."""
        state = DeployedState.read(self.folder)
        if not (state and self.cartographer):
            return None
        window_s = WINDOW_S if state.site_map and has_links(state.site_map, self.groups) else 0.0
        began_s = time.monotonic()
        while not interrupted():
            waited_s = time.monotonic() - began_s
            is_overdue = waited_s >= self._patience_s(state, HEALTH_S)
            present = self.cartographer.sockets(window_s)
            missing = boot_lacks(state, present, self.groups, self.accepted)
            if not (missing or present.problems) and (error := self.load_problem()):
                missing = [BootLack("load", LOAD_FAILS, error)]
            missing += program_lacks(state, present, self.groups, self.accepted)
            if self.port_check:
                missing += firewall_lacks(self.port_check.opened(state.hosts))
            is_final = all(lack.is_abandoned for lack in missing) and waited_s >= LATE_START_S
            if not present.problems and (not missing or is_final or is_overdue):
                return missing
            if is_overdue:
                break
            self._wake(present)
            time.sleep(LOOK_S)
        return None

    def _wake(self, present: SiteMap) -> None:
        """Start the units that only wait for a request on their sockets, as such a request would."""
        stopped: dict[str, list[str]] = {}
        for node, unit in stopped_units(present, self.groups):
            stopped.setdefault(node, []).append(unit)
        hosts = [self.hosts.by_name[node] for node in stopped]
        if hosts:
            ask_all(hosts, lambda host: host.ask("wake_units", {"units": stopped[host.name]}))

    def restore_folders(self, group_names: Collection[str]) -> list[str]:
        """Give the hosts of some groups the folders in /run that they had, and restart the groups' units.

        Returns the groups whose hosts have got any.
        """
        state = DeployedState.read(self.folder) or DeployedState(checksum=self.checksum, hosts={})
        groups = [group for group in self.groups if group.name in group_names]

        def ask(host: Host) -> Answer:
            folders = [one.model_dump() for one in state.hosts.get(host.name, DeployedHost()).run_folders]
            units = [group.unit for group in groups if host.name in group.nodes]
            return host.ask("restore_folders", {"folders": folders, "units": units})

        hosts = [host for host in self.site_hosts() if any(host.name in group.nodes for group in groups)]
        helped = {name for name, answer in ask_all(hosts, ask).items() if answer.get("created")}
        return [group.name for group in groups if helped.intersection(group.nodes)]

    def start_units(self) -> None:
        """Start what ran on hosts that have just booted from their copies, and stop what did not."""
        if state := DeployedState.read(self.folder):
            self._ask_readiness(state, unwanted={name: host.stopped for name, host in state.hosts.items()})
        (self.folder / UNFINISHED).unlink(missing_ok=True)

    def await_deployed(self, interrupted: Callable[[], bool]) -> Lack | None:
        """Wait until a site that has booted is as it was deployed; returns what it still lacks."""
        state = DeployedState.read(self.folder) or DeployedState(checksum=self.checksum, hosts={})
        return self._await(state, HEALTH_S, interrupted)

    def await_health(self, interrupted: Callable[[], bool]) -> str:
        """Wait for the site after its playbooks have run again; returns why it is not healthy."""
        kept = DeployedState.read(self.folder)
        floating_addresses = kept.floating_addresses if kept else []
        state = DeployedState(checksum=self.checksum, hosts={}, floating_addresses=floating_addresses)
        lack = self._await(state, HEALTH_AFTER_PLAYBOOKS_S, interrupted)
        return f"the site is not healthy even after its playbooks: {lack.words}" if lack else ""

    def serves(self, interrupted: Callable[[], bool]) -> bool:
        """Return whether the load succeeds soon. Unlike a restore, this starts nothing."""
        deadline_s = time.monotonic() + CHAIN_S
        while self.load_problem():
            if interrupted() or time.monotonic() >= deadline_s:
                return False
            time.sleep(POLL_S)
        return True

    def _obstacle(self, state: DeployedState | None) -> str:
        return reason_against_disks(state, self.names, self.disks.exist()) if self.disks else ON_VMS

    def _patience_s(self, state: DeployedState, health_s: float) -> float:
        if state.site_map and has_links(state.site_map, self.groups):
            health_s = max(health_s, LEAST_WAIT_S)
        return health_s + max(2 * self.longest_outage_s, self.time_to_serve_s)

    def _await(self, state: DeployedState, health_s: float, interrupted: Callable[[], bool]) -> Lack | None:
        began_s = time.monotonic()
        deadline_s = began_s + self._patience_s(state, health_s)
        while True:
            # A unit that had failed in the deployment may hang in its start, and hold up those after it.
            is_late = time.monotonic() - began_s >= HELD_UP_S
            failed = {name: host.failed for name, host in state.hosts.items() if is_late}
            lack = self._ask_readiness(state, unwanted=failed) or self._difference(state.site_map)
            if not lack and (problem := self.load_problem()):
                lack = Lack(problem)
            if not lack and state.floating_addresses:
                await_settled_holders(self.site_hosts(), state.floating_addresses)
            if not lack or interrupted() or time.monotonic() >= deadline_s:
                return lack
            time.sleep(POLL_S)

    def _difference(self, baseline: SiteMap | None) -> Lack | None:
        """Return the first port or link to a peer that the site has not got back."""
        if not (baseline and self.cartographer and self.groups):
            return None
        present = self.cartographer.sockets(WINDOW_S if has_links(baseline, self.groups) else 0.0)
        found = (
            one for one in differences(baseline, present, self.groups) if not one.accepted_by(self.accepted)
        )
        return next((Lack(one.words, one.nodes[0]) for one in found), None)

    def _ask_readiness(self, state: DeployedState, unwanted: Mapping[str, Sequence[str]]) -> Lack | None:
        """Let each host start the units that it lacks; returns the first thing that the site lacks."""
        agent = self._agent

        def ask(host: Host) -> Answer:
            deployed = state.hosts.get(host.name, DeployedHost())
            wanted = list(dict.fromkeys([*deployed.started, *host.settings.units]))
            wanted_names = set(map(short_name, wanted))
            request = {
                "wanted": wanted,
                "unwanted": [
                    unit for unit in unwanted.get(host.name, ()) if short_name(unit) not in wanted_names
                ],
                "systems": host.settings.systems,
                "own_parts": host.settings.tiers,
                "values": host.settings.client_values,
                "agent": agent,
            }
            return host.ask("start_site", request)

        reports = {}
        for name, answer in ask_all(self.site_hosts(), ask).items():
            if problem := problem_of(answer):
                return Lack(f"{name}: {problem}", name)
            try:
                reports[name] = Readiness.model_validate(answer)
            except ValidationError:
                return Lack(f"{name}: its answer has an unexpected form", name)
        return next(lacks(state, reports, self.groups), None)

    @cached_property
    def _agent(self) -> str:
        return sha256(self.hosts.agent()).hexdigest()
