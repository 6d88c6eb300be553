# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The steps of `testbed diff` that work on a running lab."""

from __future__ import annotations

import contextlib
import shutil
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from functools import cached_property
from pathlib import Path
from typing import Any

from ansible.utils.display import Display

from ...module_utils.fault_variant import REDEPLOYS
from ...module_utils.lab.command import LabError
from ..campaign.activity import RUNNING
from ..campaign.episode import Lab
from ..campaign.grid.column import GridCell, plan_of, variant_for
from ..campaign.grid.columns.playbooks import Playbooks
from ..campaign.grid.grid_run import URL_RATE
from ..campaign.job import Job
from ..campaign.twin_reset import TwinReset
from ..cluster.read_files import ReadFiles
from ..diff.comparing import compare
from ..diff.deploying import has_stayed_down
from ..diff.difference import Grade
from ..diff.launching import ChangeLauncher
from ..diff.looking import Looker, names_and_paths
from ..diff.records import Booted, Checked, Ready, Request, Tiers, UnderLoad
from ..diff.side import POLL_S
from ..diff.sight import MissingProgram, Sight
from ..engine.hosts import Hosts
from ..engine.looking import Cartographer
from ..engine.trying_load import loads_of
from ..engine.user import User
from ..packing.agent_archive import role_checksums
from ..records.origins import read_origins
from ..records.results import Results
from ..records.run_options import RunOptions
from ..records.site_map import SiteMap
from ..site_map.companions import missing_programs
from ..strategy.cell_id import ALL_HOSTS
from ..strategy.drawable import build_space
from ..strategy.episode_scenario import scenario_of
from ..strategy.fault_plan import CellFault, FaultPlan
from ..strategy.space import Space
from ..strategy.subject import read_subject
from ..twin import handover, unfinished, wear
from ..twin.deployed_state import DeployedState
from ..twin.deployed_units import DeployedUnits
from ..twin.handover import Played
from ..twin.inputs import stored
from ..twin.logins import login_port
from ..twin.playbooks import running_twin
from ..twin.restoring import HEALTH_AFTER_PLAYBOOKS_S, LOOK_S
from ..twin.standing_in import standing_in_of
from ..twin.unaided_boot import LATE_START_S
from ..users_ansible.playbooks import UsersPlaybooks
from .campaign_lab import opened_lab
from .connections import connected
from .loaded_cluster import loaded_cluster
from .main_process import interrupted
from .site_values import hide_secrets, provide_values
from .twin_action import TwinAction
from .twin_check import check_deployment
from .twin_restorer import restorer_of

SETTLE_S = 6.0
"""A difference counts only if it is still there after this time, as a server may be warming up."""


class DiffSteps:
    """Each step takes its `Request` from the diff, and hands its records over. They raise LabError."""

    def __init__(self, action: TwinAction):
        self._action = action
        self.variables = action.variables
        self.lab = action.lab
        self.paths = action.paths
        folder = handover.own_folder()
        request = folder and handover.take(folder, Request)
        if not (folder and request):
            raise LabError("Only `testbed diff` can take this step.")
        self._folder = folder
        self._request = request
        if ready := handover.take(folder, Ready):
            request.base.insert(0, ready.sight)
        self._follows_run = bool(ready)
        self.cluster = loaded_cluster().view(self.variables)
        provide_values(self.variables)
        hide_secrets(self.variables)

    def check(self) -> bool:
        """Look at a site that its playbooks have just deployed; returns whether it serves."""
        with connected(self._action, self.variables, [*self.cluster.nodes, *self.cluster.observers]) as hosts:
            restorer = restorer_of(self.variables, self.cluster, hosts)
            # The run has waited for the site, so that need not be done again.
            is_hopeless = self._follows_run and restorer.load_problem() and has_stayed_down(self._await_run())
            wait_s = 0.0 if is_hopeless else HEALTH_AFTER_PLAYBOOKS_S
            problems, failures = check_deployment(self._action, restorer, wait_s)
            self._forget_removed_hosts()
            sight = self._look(hosts, is_patient=not problems)
            sight.missing_programs = [] if problems else self._missing_programs(hosts)
            as_base = None if problems else self._look_as_base(hosts)
        if as_base:
            as_base.failed_units = failures
        sight.failed_units = failures
        sight.load_problem = problems[0].partition(": ")[2] if problems else ""
        read_files = list(ReadFiles.read(self.paths.home).paths)
        origins = read_origins(self.paths.home)
        record = Checked(sight=sight, origins=origins, read_files=read_files, sight_as_base=as_base)
        handover.hand_over(self._folder, record)
        return not problems

    def _forget_removed_hosts(self) -> None:
        """Keep the hosts that only the base plays out of the tiers. Their units go on running."""
        units = DeployedUnits.read(self.paths.home)
        units.hosts = {name: own for name, own in units.hosts.items() if name in self._playing}
        units.write(self.paths.home)

    @cached_property
    def _playing(self) -> dict[str, str]:
        """The addresses of the hosts that this revision's inventory has."""
        inputs = stored(self.paths.secrets)
        nodes = self.cluster.nodes
        return {name: nodes[name] for name in nodes if not inputs or name in inputs.inventory.hosts}

    def _await_run(self) -> UnderLoad:
        """Return the run in which the site was deployed, once it has ended. This process dies with it."""
        while not (run := handover.take(self._folder, UnderLoad)):
            time.sleep(POLL_S)
        return run

    def boot(self) -> None:
        """Keep the deployed state, boot all hosts from it, and look at them without helping any."""
        if self._follows_run:
            self._await_run()
            played = handover.take(self._folder, Played)
            if not (played and played.has_changed):
                return
        space = self._space()
        scenario = scenario_of(FaultPlan(space.short_ms), 1, space)
        with self._opened(scenario) as (lab, _twin):
            self._record_deployment(lab.hosts)
            restorer = restorer_of(self.variables, self.cluster, lab.hosts)
            if problem := restorer.keep():
                raise LabError(problem)
            wear.note_deployed_state(self.paths)
            unfinished.remember(self.paths.home, None)
            restorer.confirm_companions(interrupted)
            state = DeployedState.read(self.paths.home)
            outcome, _records = lab.run(Job("boot", scenario, None, only_boots=True))
            boot = outcome.site.boot
            if boot and not boot.missing:  # so the cells need no further boot
                wear.note_deployed_state(self.paths)
            sight = self._look(lab.hosts, is_patient=bool(boot and not boot.missing)) if boot else Sight()
            as_base = self._look_as_base(lab.hosts) if boot else None
        site_map = state.site_map if state and state.site_map else SiteMap()
        tiers = Tiers(groups=list(restorer.groups), site_map=site_map, addresses=dict(self.cluster.nodes))
        booted = Booted(boot=boot, problem=outcome.reason, sight=sight, sight_as_base=as_base, tiers=tiers)
        handover.hand_over(self._folder, booted)

    def deploy(self, runs_dir: Path) -> None:
        """Bring up a base that has just booted, look at it, and deploy the next revision under load."""
        space = self._space()
        hit = CellFault(variant_for(REDEPLOYS, space), tuple(space.members))
        scenario = scenario_of(plan_of(GridCell("playbook", ALL_HOSTS, Playbooks(), (hit,)), space), 1, space)
        starter = ThreadPoolExecutor(1)
        with self._opened(scenario) as (lab, twin):
            twin.has_just_booted = True
            twin.boots.ask_for_help(self._request.units_to_help)
            if problems := twin.reset(space.system, {}):
                raise LabError(f"The base does not come back from its disks: {problems[0]}")
            lab.twin = None  # the run must take the hosts as they have been looked at
            self._record_deployment(lab.hosts)  # a role that git ignores may have changed since
            sight = self._look(lab.hosts, is_patient=True)
            handover.hand_over(self._folder, Ready(sight=sight))
            launcher = ChangeLauncher(
                running_twin(self.lab, self.variables),
                lab.hosts,
                {name: host.services for name, host in sight.hosts.items()},
                self._request,
                Path(self.variables["ansible_inventory_sources"][0]),
                self._folder,
                starter,
            )
            # The change may move a port or end a unit. So the run must not wait for the map of the base.
            lab.hosts = replace(lab.hosts, playbooks=UsersPlaybooks(lambda: launcher), deployed_map=SiteMap)
            outcome, records = lab.run(Job("deploying", scenario, None, RunOptions(is_cell=True)))
        has_results = (records / "results.json").exists()
        tasks = [task for one in Results.read(records).playbooks for task in one.tasks] if has_results else []
        shutil.move(records, runs_dir / records.name)
        handover.hand_over(
            self._folder, UnderLoad(outcome=outcome, tasks=tasks, limit_s=space.subject.longest_outage_s)
        )
        Display().display(launcher.await_child())

    def _space(self) -> Space:
        system = str(next(iter(self.cluster.workloads)))
        return build_space(read_subject(system, self.cluster, None, URL_RATE), self.cluster, only_grid=True)

    @contextlib.contextmanager
    def _opened(self, scenario: dict[str, Any]) -> Iterator[tuple[Lab, TwinReset]]:
        (self._folder / RUNNING).mkdir(exist_ok=True)
        user = User(Display(), interrupted, quiet=True)
        with opened_lab(self._action, self.variables, self._folder, scenario, 1, user) as lab:
            if lab.twin is None:
                raise LabError("This twin keeps no deployed state.")
            yield lab, lab.twin

    def _record_deployment(self, hosts: Hosts) -> None:
        """Tell the hosts that they have the present revision, or the next run would deploy it again."""
        checksums = role_checksums(self.cluster.workloads, loaded_cluster().systems)
        for host in (hosts.by_name[name] for name in self.cluster.nodes):
            own = {"roles": host.settings.roles(checksums), "options": {}, "node": None}
            for state in ("started", "finished"):
                host.ask("deployment", {**own, "state": state, "own_parts": host.settings.tiers})

    def _look(self, hosts: Hosts, is_patient: bool) -> Sight:
        """Return a sight, and if that has a problem and one `is_patient`, a later one."""
        looker = self._looker(hosts, self._request.paths)
        base = self._request.base
        sight = looker.look(base)
        deadline_s = time.monotonic() + SETTLE_S
        while is_patient and time.monotonic() < deadline_s and _has_problem(base, sight):
            time.sleep(LOOK_S)
            sight = looker.look([*base, sight])
        return sight

    def _look_as_base(self, hosts: Hosts) -> Sight | None:
        """Return the sight that a later diff compares with, if this revision may become its base."""
        return self._looker(hosts, edited_paths=()).look([]) if self._request.may_become_base else None

    def _looker(self, hosts: Hosts, edited_paths: Sequence[str]) -> Looker:
        cluster = self.cluster
        inputs = stored(self.paths.secrets)
        names, paths = names_and_paths([load.request for load in loads_of(cluster) if load.request])
        playing = self._playing
        return Looker(
            hosts,
            self.paths,
            Cartographer.of_cluster(cluster, hosts),
            next(iter(cluster.observers)),
            playing,
            list(dict.fromkeys(cluster.floating_addresses)),
            read_origins(self.paths.home),
            self.lab.site.twin.users or ["root"],
            {name: login_port(name, inputs.inventory) if inputs else "22" for name in playing},
            [*names, *standing_in_of(self.lab, self.paths, self.variables).ordered_names()],
            [*paths, *edited_paths],
        )

    def _missing_programs(self, hosts: Hosts) -> list[MissingProgram]:
        """Return the programs that ran beside the main ones in the base, and do not come back."""
        tiers = self._request.tiers
        groups = [group for group in tiers.groups if set(group.nodes) <= set(self.cluster.nodes)]
        cartographer = Cartographer.of_cluster(self.cluster, hosts)
        deadline_s = time.monotonic() + LATE_START_S
        while missing := list(missing_programs(tiers.site_map, cartographer.sockets(), groups)):
            if time.monotonic() >= deadline_s:
                break
            time.sleep(LOOK_S)
        return [MissingProgram(name=one.name, words=one.words, hosts=one.nodes) for one in missing]


def _has_problem(base: Sequence[Sight], sight: Sight) -> bool:
    return any(difference.grade == Grade.PROBLEM for difference in compare(base, sight))
