# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The services and the failed units that a twin's last deployment has left, and what they mean for its tiers.

`system.yml` lists the units that the first `testbed up` has found. A later deployment may add a service, or
leave one failed. So each command amends the tiers by this record; the user's file stays as it is.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import NamedTuple

from pydantic import BaseModel, ValidationError

from ...module_utils.containers.twin_state import DEPLOYED_UNITS
from ...module_utils.linux.files import write_json
from ...module_utils.services import short_name
from ..diagnosis.diagnosis import Diagnosis
from ..records.origins import Origin
from ..system.system_model import System
from ..system.tiers import Groups, tier_places
from .tier_proposal import propose_managed, propose_tiers, with_managed

Tiers = dict[str, list[str]]


class FailedUnit(BaseModel):
    """A unit of the playbooks that has failed on a host, or keeps restarting."""

    host: str
    unit: str
    diagnosis: Diagnosis = Diagnosis()
    obstacle: str = ""
    """Why the twin cannot run it, whatever the site does; empty if the failure is the site's own."""
    tasks: list[Origin] = []
    """What the playbooks have done for it."""

    def is_retired(self, origins: Sequence[Origin]) -> bool:
        """Return whether a later deployment with these origins has disabled it, or has no task for it."""
        now = {(origin.verb, origin.name) for origin in origins if origin.host == self.host}
        then = {(origin.verb, origin.name) for origin in self.tasks}
        disabled = {("disabled", self.unit), ("disabled", short_name(self.unit))}
        return bool(disabled & (now - then)) or (bool(then) and then.isdisjoint(now))


class HostUnits(BaseModel):
    """The units of one host, by their full names."""

    services: list[str] = []
    disabled: list[str] = []
    """Those that no boot starts, whether or not they run."""
    real_names: dict[str, str] = {}
    """The unit behind each alias."""


class DeployedUnits(BaseModel):
    """What a deployment of the repository with this `checksum` has left, if the site then served."""

    checksum: str = ""
    hosts: dict[str, HostUnits] = {}
    failed: list[FailedUnit] = []
    retired: list[FailedUnit] = []
    """Those that had failed, and that the playbooks no longer want. The hosts still have their files."""

    def write(self, lab_folder: Path) -> None:
        """Keep the record with its lab."""
        write_json(lab_folder / DEPLOYED_UNITS, self.model_dump(mode="json"), durable=True)

    @classmethod
    def read(cls, lab_folder: Path) -> DeployedUnits:
        """Return what a lab has kept; an empty record if it has none."""
        try:
            return cls.model_validate_json((lab_folder / DEPLOYED_UNITS).read_bytes())
        except OSError, ValidationError:
            return cls()


class FailedRow(NamedTuple):
    """A unit that has failed on some hosts of a tier. With an `excuse`, that is no finding."""

    tier: str
    unit: str
    failures: Sequence[FailedUnit]
    excuse: str

    @property
    def name(self) -> str:
        """Its key in `left_out`."""
        return f"{self.tier}/{short_name(self.unit)}"

    @property
    def hosts(self) -> list[str]:
        """Those on which it has failed."""
        return [failure.host for failure in self.failures]


@dataclass(frozen=True)
class Comparison:
    """A system as its file describes it, beside what is deployed on its `members`. Pure.

    `of_others` has the units that other systems of the twin list, by host.
    """

    system: System
    members: Sequence[str]
    groups: Groups
    deployed: DeployedUnits
    of_others: Mapping[str, Collection[str]]

    @cached_property
    def _places(self) -> dict[str, list[str]]:
        return tier_places(self.members, self.groups)

    @cached_property
    def _listed(self) -> Tiers:
        return {tier: units for tier, units in (self.system.tiers or {}).items() if tier in self._places}

    def _units_of(self, host: str) -> HostUnits:
        return self.deployed.hosts.get(host, HostUnits())

    def _real_name(self, host: str, unit: str) -> str:
        return self._units_of(host).real_names.get(unit, unit)

    def _listing_tiers(self, host: str, unit: str) -> Iterator[tuple[str, str]]:
        """Yield each tier that lists a host's unit, with the name that it has there."""
        for tier, units in self._listed.items():
            if host in self._places[tier]:
                yield from ((tier, name) for name in units if self._real_name(host, name) == unit)

    def reason_left_out(self, host: str, unit: str) -> str:
        """Return why the user has left a host's unit out; empty if they have not."""
        for name, reason in self.system.left_out.items():
            tier, _slash, own = name.rpartition("/")
            is_there = not tier or host in self._places.get(tier, ())
            names = {short_name(self._real_name(host, each)) for each in (own, f"{own}.service")}
            if is_there and short_name(self._real_name(host, unit)) in names:
                return reason
        return ""

    def _excuse(self, failure: FailedUnit) -> str:
        reason = self.reason_left_out(failure.host, failure.unit)
        return f"left out: {reason}" if reason else failure.obstacle

    def _is_of_others(self, host: str, unit: str) -> bool:
        is_listed = any(self._real_name(host, name) == unit for name in self.of_others.get(host, ()))
        return is_listed and not any(self._listing_tiers(host, unit))

    @cached_property
    def failed_rows(self) -> list[FailedRow]:
        """The failed units by their tiers. A row has an excuse only if each of its hosts has one."""
        failures = {
            (one.host, one.unit): one
            for one in self.deployed.failed
            if one.host in self.members and not self._is_of_others(one.host, one.unit)
        }
        rows: dict[tuple[str, str], list[FailedUnit]] = {}
        unlisted: dict[str, list[str]] = {host: [] for host in self.members}
        for (host, unit), failure in failures.items():
            if row := next(self._listing_tiers(host, unit), None):
                rows.setdefault(row, []).append(failure)
            else:
                unlisted[host].append(unit)
        for tier, units in self._tiers_for(unlisted).items():
            for unit in units:
                rows[tier, unit] = [failures[host, unit] for host in self._places[tier]]
        result = []
        for (tier, unit), own in rows.items():
            unexcused = [failure for failure in own if not self._excuse(failure)]
            result.append(FailedRow(tier, unit, unexcused or own, "" if unexcused else self._excuse(own[0])))
        return result

    @cached_property
    def _new_services(self) -> dict[str, list[str]]:
        """The services of each host that no tier lists, unless they are left out or have failed anywhere."""
        failed = {failure.unit for failure in self.deployed.failed}

        def is_new(host: str, unit: str) -> bool:
            is_listed = any(self._listing_tiers(host, unit)) or self._is_of_others(host, unit)
            return not (is_listed or unit in failed or self.reason_left_out(host, unit))

        return {
            host: [unit for unit in self._units_of(host).services if is_new(host, unit)]
            for host in self.members
        }

    @cached_property
    def _new_managed(self) -> dict[str, list[str]]:
        """The new services that a cluster manager seems to move, with the hosts on which they may run."""
        services = {host: self._units_of(host).services for host in self.members}
        disabled = {host: self._units_of(host).disabled for host in self.members}
        new = {unit for units in self._new_services.values() for unit in units}
        managed = propose_managed(services, self.groups, disabled)
        return {unit: hosts for unit, hosts in managed.items() if unit in new}

    @cached_property
    def added(self) -> Tiers:
        """The new services by their tiers."""
        return self._tiers_for(with_managed(self._new_services, self._new_managed))

    def _tiers_for(self, units_by_host: Mapping[str, Sequence[str]]) -> Tiers:
        """Put some units into the listed tiers whose hosts all have them, and the rest into new tiers."""
        left = {host: list(units) for host, units in units_by_host.items()}
        tiers: Tiers = {}
        for tier in sorted(self._listed, key=lambda tier: -len(self._places[tier])):
            hosts = self._places[tier]
            shared = [unit for unit in left[hosts[0]] if all(unit in left[host] for host in hosts)]
            for host in hosts:
                left[host] = [unit for unit in left[host] if unit not in shared]
            if shared:
                tiers[tier] = shared
        for tier, units in propose_tiers(left, self.groups).items():
            tiers[tier] = [*tiers.get(tier, ()), *units]
        return tiers

    def amended(self, without_failed: bool) -> System:
        """Return the system with its new services, and without those that are left out or cannot run here.

        A unit that has failed by the site's own fault keeps every run from starting. Only a command that
        reports it as a finding may go on `without_failed` units.
        """
        dropped = {(row.tier, row.unit) for row in self.failed_rows if row.excuse or without_failed}
        tiers: Tiers = {}
        for tier, units in self._listed.items():
            for unit in units:
                if all(self.reason_left_out(host, unit) for host in self._places[tier]):
                    dropped.add((tier, unit))
            tiers[tier] = [unit for unit in units if (tier, unit) not in dropped]
        for tier, units in self.added.items():
            tiers[tier] = [*tiers.get(tier, ()), *units]
        return self.system.with_tiers(tiers, [*self.system.managed, *self._new_managed])


def compare_systems(
    systems: Mapping[str, System],
    members: Mapping[str, Sequence[str]],
    groups: Groups,
    deployed: DeployedUnits,
) -> dict[str, Comparison]:
    """Return the comparison of each system that has tiers. A unit that none lists goes to the first. Pure."""
    taken: dict[str, dict[str, set[str]]] = {}
    for name, system in systems.items():
        places = tier_places(members[name], groups)
        taken[name] = {host: set() for host in members[name]}
        for tier, units in (system.tiers if system.tiers is not None else {"all": system.units}).items():
            for host in places.get(tier, ()):
                taken[name][host].update(units)
    comparisons = {}
    for name, system in systems.items():
        if not system.tiers:
            continue
        others = [own for other, own in taken.items() if other != name]
        of_others = {host: {unit for own in others for unit in own.get(host, ())} for host in members[name]}
        comparisons[name] = Comparison(system, members[name], groups, deployed, of_others)
        for host in members[name]:
            taken[name][host].update(deployed.hosts.get(host, HostUnits()).services)
    return comparisons
