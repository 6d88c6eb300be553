# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.twin_tiers`."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from ansible.utils.display import Display

from ..module_utils.faults._process_words import unit as full_unit_name
from ..module_utils.words import listed
from ..plugin_utils.ansible_adapter.connections import connected
from ..plugin_utils.ansible_adapter.loaded_cluster import loaded_cluster
from ..plugin_utils.ansible_adapter.twin_action import TwinAction
from ..plugin_utils.cluster.stand_ins import MAX_NOTIFIED_HOSTS
from ..plugin_utils.inputs.fields import short_name
from ..plugin_utils.system.systems import all_systems
from ..plugin_utils.system.tiers import tier_places
from ..plugin_utils.twin import units_key
from ..plugin_utils.twin.absent_hosts import AbsentHosts
from ..plugin_utils.twin.call_watch import watching_calls, with_stored_calls
from ..plugin_utils.twin.host_lists import NOTIFICATIONS, with_host
from ..plugin_utils.twin.inputs import stored
from ..plugin_utils.twin.load_search import LoadSearch
from ..plugin_utils.twin.monitoring.reach import Reach
from ..plugin_utils.twin.monitoring.servers import called_hosts
from ..plugin_utils.twin.open_line import (
    OPEN_LOAD,
    OPEN_STORES,
    OPEN_UNITS,
    has_line,
    replace_content,
    with_lines,
)
from ..plugin_utils.twin.playbooks import running_twin
from ..plugin_utils.twin.running import Survey, short_unit, survey_hosts, wake_units
from ..plugin_utils.twin.standing_in import standing_in_of
from ..plugin_utils.twin.store_search import SiteVariables
from ..plugin_utils.twin.tier_proposal import (
    propose_managed,
    propose_single_points,
    propose_tiers,
    with_managed,
)

WATCH_S = 3.0
"""Long enough for a balancer's health check."""


class ActionModule(TwinAction):
    """Fill in the tiers and the load of a new `system.yml`, or compare its units with what runs."""

    def carry_out(self) -> dict[str, Any]:
        if self._task.check_mode:
            return {"changed": False}
        inputs = stored(self.original.secrets)
        if inputs is None:
            return self._compare()
        absent = AbsentHosts(self.lab, inputs.inventory)
        # Many calls come only with a request, and the search for a load sends the first ones.
        with watching_calls(self.paths, absent, at_least_s=WATCH_S) as calls:
            result = self._compare()
        for sentence in absent.explain_calls(with_stored_calls(self.paths, calls)):
            Display().display(f"hosts     {sentence}")
        return result

    def _compare(self) -> dict[str, Any]:
        cluster = self.lab.cluster
        with connected(self, self.variables, [node.name for node in cluster.nodes]) as hosts:
            surveys = survey_hosts(hosts.by_name.values())
            candidates = sorted({unit for survey in surveys.values() for unit in survey.disabled_services})
            if candidates:  # systemd lists no unit that is disabled and stopped
                surveys = survey_hosts(hosts.by_name.values(), candidates)
            listed_units = {name: list(host.settings.units) for name, host in hosts.by_name.items()}
            called = called_hosts(hosts.by_name, {name: survey.services for name, survey in surveys.items()})
        has_changed = False
        for system in cluster.system_names():
            file = all_systems()[system] / "system.yml"
            if not has_line(file.read_bytes(), OPEN_UNITS):
                continue
            members = cluster.members(system)
            services = {host: surveys[host].unlisted(listed_units[host]) for host in members}
            tiers = self._fill_in(system, services, surveys)
            for tier, units in tiers.items():
                has_changed = True
                for host in tier_places(members, cluster.node_groups())[tier]:
                    listed_units[host] += units
        comparisons = loaded_cluster().comparisons.values()
        added = [
            f"{tier}/{short_unit(unit)}"
            for each in comparisons
            for tier, units in each.added.items()
            for unit in units
        ]

        def is_left_out(host: str, unit: str) -> bool:
            return any(each.reason_left_out(host, unit) for each in comparisons)

        for sentence in (
            *units_key.additions(added),
            *units_key.differences(listed_units, surveys, is_left_out),
        ):
            Display().display(f"units     {sentence}")
        ordered = standing_in_of(self.lab, self.paths, self.variables).ordered_names()
        is_first_up = has_changed
        has_changed |= self._propose_stand_ins(Reach(self.lab.site, ordered).lacking(called), is_first_up)
        for system in cluster.system_names():
            own_units = {host: listed_units[host] for host in cluster.members(system)}
            has_changed |= self._propose_load(system, own_units, surveys, ordered)
        return {"changed": has_changed}

    def _propose_stand_ins(self, hosts: Sequence[str], may_write: bool) -> bool:
        """Name the hosts that the monitoring calls in vain. Returns whether it has listed them."""
        if not hosts:
            return False
        calls = f"alerts    The monitoring calls {listed(hosts)}."
        key = f"{'.'.join(NOTIFICATIONS)} in {self.lab.file}"
        if may_write and len(hosts) + len(self.lab.site.twin.stand_ins.notifications) <= MAX_NOTIFIED_HOSTS:
            with contextlib.suppress(OSError, ValueError):
                content = Path(self.lab.file).read_bytes()
                for host in hosts:
                    content = with_host(content, NOTIFICATIONS, host)
                replace_content(Path(self.lab.file), content)
                Display().display(f"{calls} From the next deployment on, the twin answers: {key}.")
                return True
        Display().display(f"{calls} To let the twin answer, add that to {key}.")
        return False

    def _propose_load(
        self, system: str, units: Mapping[str, list[str]], surveys: Mapping[str, Survey], ordered: list[str]
    ) -> bool:
        """Write the loads into a system's file that this still asks for; returns whether it has changed."""
        file = all_systems()[system] / "system.yml"
        own = loaded_cluster().systems[short_name(system)]
        content = file.read_bytes()
        wants_load = not own.has_load and has_line(content, OPEN_LOAD)
        wants_stores = "loads" not in own.model_fields_set and has_line(content, OPEN_STORES)
        if own.workloads or own.antithesis or not (wants_load or wants_stores):
            return False
        cluster = loaded_cluster().view(self.variables)
        inputs = stored(self.original.secrets)
        variables = SiteVariables(self.lab, inputs, self._look_up) if inputs else None
        proposed = {}
        with connected(self, self.variables, [*cluster.nodes, *cluster.observers]) as hosts:
            full_names = {host: list(map(full_unit_name, names)) for host, names in units.items()}
            wake_units([hosts.by_name[host] for host in units], surveys, full_names)
            search = LoadSearch(short_name(system), cluster, hosts, full_names, ordered, variables)
            if wants_load and (lines := search.load_lines()):
                proposed[OPEN_LOAD] = lines
            if wants_stores and (proposed or not wants_load):
                proposed[OPEN_STORES] = search.store_lines(own.load.store_kinds if own.load else ())
        name = os.path.relpath(file)
        if search.objection:
            advice = f"Repair that and repeat `testbed up`, or write a load into {name}."
            Display().display(f"load      {search.objection} {advice}")
            return False
        if not proposed:
            Display().display(
                f"load      No port has a start page, a store or a greeting. Write a load into {name}."
            )
            return False
        shown = "".join(f"\n            {line}" for lines in proposed.values() for line in lines)
        content = file.read_bytes()
        for open_line, lines in proposed.items():
            content = with_lines(content, open_line, lines)
        try:
            replace_content(file, content)
        except OSError as error:
            if shown:
                Display().display(
                    f"load      {name} cannot be changed ({error.strerror}). Give it this:{shown}"
                )
            return False
        if shown:
            Display().display(f"load      {name} now has what the running site suggests:{shown}")
        return True

    def _look_up(self, names: Sequence[str]) -> dict[str, str]:
        return running_twin(self.lab, self.variables).look_up(names)

    def _fill_in(
        self, system: str, services: Mapping[str, list[str]], surveys: Mapping[str, Survey]
    ) -> dict[str, list[str]]:
        """Write the proposal into a system's file; returns the tiers that it then has."""
        file = all_systems()[system] / "system.yml"
        own = loaded_cluster().systems[short_name(system)]
        groups = self.lab.cluster.node_groups()
        managed = propose_managed(services, groups, {host: surveys[host].disabled for host in services})
        programs = {host: surveys[host].programs for host in services}
        tiers = propose_tiers(with_managed(services, managed), groups, programs)
        name = os.path.relpath(file)
        if not tiers:
            Display().display(f"units     The playbooks have left no service running, so {name} lists none.")
            return {}
        further = units_key.managed_lines(list(managed))
        inputs = stored(self.original.secrets)
        if inputs and "single_points" not in own.model_fields_set:
            places = tier_places(list(services), groups)
            single = propose_single_points({tier: places[tier] for tier in tiers}, inputs.inventory)
            further += units_key.single_point_lines(single)
        lines = "".join(f"\n            {line}" for line in (*units_key.tier_lines(tiers), *further))
        try:
            replace_content(file, units_key.with_tiers(file.read_bytes(), tiers, further))
        except OSError as error:
            Display().display(f"units     {name} cannot be changed ({error.strerror}). Give it these:{lines}")
            return {}
        Display().display(f"units     {name} now lists what the playbooks have started:{lines}")
        return tiers
