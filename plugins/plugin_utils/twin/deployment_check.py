# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Look at a site that its playbooks have just deployed: does it serve, and which units have failed?"""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from pydantic import ValidationError

from ...module_utils.services import short_name
from ...module_utils.words import listed
from ..records.host_facts import BootFacts, HostFacts, UnitFacts
from ..records.log_lines import journal_line
from ..records.origins import Origin
from ..records.site_map import SiteMap
from ..site_map.wholeness import Difference, Part, differences, owned_ports
from .deployed_state import DeployedState
from .deployed_units import DeployedUnits, FailedUnit, HostUnits
from .failed_units import Evidence, explain, has_failed, is_of_playbooks, unsettled_units
from .outside_calls import OutsideCall
from .restoring import HEALTH_AFTER_PLAYBOOKS_S, HEALTH_S, POLL_S, Restorer
from .running import Survey, Unit, survey_hosts
from .unit_logs import HostReport

SETTLE_S = 3.0
"""A unit that has run for so long without a restart has come up."""
NOTICE_S = 5.0
FAILED_FOR_GOOD_S = 10.0
"""Until then, another unit or a cluster manager may still start a failed one."""
MAX_EXPLAINED = 30
Surveys = Mapping[str, Survey]


@dataclass(frozen=True)
class Sight:
    """What is wrong with a site whose load fails. Pure."""

    failed: Sequence[tuple[str, Unit]]
    """The listed units that have failed or keep restarting, with their hosts."""
    lost_ports: Sequence[Difference] | None
    """Since the last good deployment; None if there has been none."""
    new_ports: Mapping[str, Collection[str]] = field(default_factory=dict)
    """By the name of a group, the ports that it did not have then."""

    def is_final(self, waited_s: float) -> bool:
        """Return whether more waiting is useless: something is broken, and nothing else is still starting."""
        if self.lost_ports is None:
            return False
        failed = {short_name(unit.name) for _host, unit in self.failed}
        running = [lost for lost in self.lost_ports if short_name(lost.group.unit) not in failed]
        if not self.lost_ports or not all(self.new_ports.get(lost.group.name) for lost in running):
            return False
        has_given_up = not running and all(unit.state == "failed" for _host, unit in self.failed)
        return waited_s >= (FAILED_FOR_GOOD_S if has_given_up else HEALTH_S)

    def sentences(self) -> Iterator[str]:
        """Yield a sentence on each lost port."""
        for lost in self.lost_ports or ():
            ports = sorted(self.new_ports.get(lost.group.name, ()))
            yield f"{lost.words}, but on {listed(ports)}." if ports else f"{lost.words}."


@dataclass(frozen=True)
class DeploymentCheck:
    """The check of the site that a `Restorer` reaches. Its methods raise LabError if a host is silent."""

    site: Restorer
    interrupted: Callable[[], bool]
    say: Callable[[str], None]

    def retry(self, failures: Sequence[FailedUnit]) -> None:
        """Start the units that had failed after the last deployment, if they are merely stopped now.

        A restore forgets that a unit has failed, and playbooks that change nothing may not start it again.
        """
        surveys = self.site.survey() if failures else {}
        for name, survey in surveys.items():
            in_use = {unit.name for unit in survey.units if unit.state != "inactive"}
            if units := [one.unit for one in failures if one.host == name and one.unit not in in_use]:
                host = self.site.hosts.by_name[name]
                others = {"unwanted": [], "systems": [], "values": {}, "agent": ""}
                host.ask("start_site", {"wanted": units, "own_parts": host.settings.tiers, **others})

    def await_service(self, wait_s: float = HEALTH_AFTER_PLAYBOOKS_S) -> list[str]:
        """Wait until the load succeeds; returns the sentences on why it does not."""
        began_s = time.monotonic()
        patience_s = wait_s + 2 * self.site.longest_outage_s
        has_said = False
        while problem := self.site.load_problem():
            waited_s = time.monotonic() - began_s
            if waited_s >= NOTICE_S:
                sight = self._look()
                if sight.is_final(waited_s) or waited_s >= patience_s or self.interrupted():
                    return [f"The site does not serve after its deployment: {problem}", *sight.sentences()]
                if not has_said:
                    self.say(f"waiting   The site does not serve yet: {problem}")
                    has_said = True
            time.sleep(POLL_S)
        return []

    def _look(self) -> Sight:
        failed = []
        for host, survey in self.site.survey().items():
            names = set(survey.real_names.values())
            failed += [(host, unit) for unit in survey.units if unit.name in names and has_failed(unit)]
        state = DeployedState.read(self.site.folder)
        if not (state and state.site_map and self.site.cartographer):
            return Sight(failed, None)
        present = self.site.cartographer.sockets()
        found = differences(state.site_map, present, self.site.groups)
        lost = [one for one in found if one.part in (Part.PORT, Part.PORT_FOR_OTHERS)]
        return Sight(failed, lost, {one.group.name: _new_ports(one, state.site_map, present) for one in lost})

    def settled_units(self, patience_s: float) -> tuple[Surveys, list[tuple[str, Unit]]]:
        """Wait for units that are restarting; returns the surveys, and the failed units with their hosts."""
        deadline_s = time.monotonic() + patience_s
        surveys = self.site.survey()
        # systemd lists no unit that is disabled and stopped.
        disabled = sorted({unit for survey in surveys.values() for unit in survey.disabled_services})
        crashed: set[tuple[str, str]] = set()
        while True:
            time.sleep(SETTLE_S)
            earlier = surveys
            surveys = survey_hosts(self.site.site_hosts(), disabled)
            unsettled = [
                (host, unit) for host in surveys for unit in unsettled_units(earlier[host], surveys[host])
            ]
            # A job that systemd restarts after each success has not crashed.
            crashed.update((host, unit.name) for host, unit in unsettled if has_failed(unit))
            if not unsettled or time.monotonic() >= deadline_s or self.interrupted():
                break
        looping = crashed.intersection((host, unit.name) for host, unit in unsettled)
        failed = [
            (host, unit)
            for host, survey in surveys.items()
            for unit in filter(is_of_playbooks, survey.units)
            if has_failed(unit) or (host, unit.name) in looping
        ]
        return surveys, failed

    def explain(
        self,
        surveys: Surveys,
        failed: Sequence[tuple[str, Unit]],
        origins: Sequence[Origin],
        reports: Mapping[str, HostReport | None],
        inside: Collection[str],
        refused: Sequence[OutsideCall],
    ) -> list[FailedUnit]:
        """Ask the hosts about their failed units. `inside` has the twin's names and addresses."""
        explained = []
        for host in dict.fromkeys(host for host, _unit in failed):
            units = [unit for own, unit in failed if own == host]
            facts, boot = self._ask(host, [unit.name for unit in units[:MAX_EXPLAINED]])
            report = reports.get(host) or HostReport(ceilings={})
            soft_limits = {unit.name: unit.soft_limits for unit in report.units}
            for unit in units:
                lines = (journal_line({}, host, line) for line in boot.journals.get(unit.name, ()))
                evidence = Evidence(
                    host,
                    unit,
                    facts.units.get(unit.name, UnitFacts()),
                    list(filter(None, lines)),
                    origins,
                    {*inside, *(name.lower() for name in boot.names)},
                    refused={call.at_s: call.target for call in refused if call.host == host},
                    is_container=self.site.disks is not None,
                    ceilings=report.ceilings,
                    soft_limits=soft_limits.get(unit.name),
                    memory_kills=surveys[host].memory_kills,
                )
                explained.append(explain(evidence))
        return explained

    def _ask(self, name: str, units: list[str]) -> tuple[HostFacts, BootFacts]:
        """Return what a host knows about some units; without an answer, they have only their states."""
        host = self.site.hosts.by_name[name]
        facts = HostFacts()
        boot = BootFacts()
        with contextlib.suppress(ValidationError):
            question = {"units": units, "files": [], "words": [], "troubled": [], "began_s": 0.0}
            facts = HostFacts.model_validate(host.ask("describe", question))
        with contextlib.suppress(ValidationError):
            boot = BootFacts.model_validate(host.ask("after_boot", {"units": units}))
        return facts, boot


def _new_ports(lost: Difference, earlier: SiteMap, now: SiteMap) -> set[str]:
    host = lost.nodes[0]
    ports = owned_ports(now, [lost.group], host) - owned_ports(earlier, [lost.group], host)
    return {port for port in ports if port.isdecimal()}


def units_record(
    checksum: str, surveys: Surveys, failed: Sequence[FailedUnit], retired: Sequence[FailedUnit]
) -> DeployedUnits:
    """Return what a lab keeps about its units. Pure."""
    hosts = {}
    for host, survey in surveys.items():
        hosts[host] = HostUnits(
            services=survey.services,
            disabled=[
                name if name.endswith(".service") else f"{name}.service" for name in sorted(survey.disabled)
            ],
            real_names={alias: unit.name for unit in survey.units for alias in unit.aliases},
        )
    return DeployedUnits(checksum=checksum, hosts=hosts, failed=list(failed), retired=list(retired))
