# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Replace one host of a twin under load: back it up, give it a new disk, set it up, and restore it."""

from __future__ import annotations

import json
import time
from collections.abc import Iterator

from .....module_utils.paths import STATE
from .....module_utils.power.new_disk import can_replace, replace_host
from .....module_utils.services import short_name
from .....module_utils.words import listed
from ....engine.answers import problem_of
from ....engine.looking import WINDOW_S, Cartographer
from ....engine.relaying import open_relay
from ....engine.returning import Serving, missing_parts
from ....plan.programs import store_of
from ....records.host_facts import BootFacts
from ....records.judgement import BACKUP_FAILED, NOT_REPLACED, SECOND_CLUSTER
from ....records.plan_faults import PlannedRehearsal, PlannedStep
from ....records.plan_site import CALM_S
from ....records.playbook_runs import read_playbook_runs
from ....records.rehearsal import Item, Rehearsal, Status
from ....records.site_map import Flow, Return, RunMaps
from ....report.words import took
from ....twin.standing_in import StandingIn
from .job_runner import ANSWER_S, JobRunner, Stopped
from .refusal import refused_units, unexplained
from .steps import StepResult, run_step

KEPT = STATE / "kept-folder.tar"
"""The new disk takes the testbed's own folders over."""
TAR = 'tar "$@" || [ $? = 1 ]'
"""Its status 1 only says that a file has changed meanwhile, as a log that is being archived does."""
COPY_S = 600.0
NOT_SERVING = Return(missing="the requests fail")
RETURN_S = 120.0
"""A host that has been set up gets this long to rejoin its peers and to serve."""
HOPELESS_S = 15.0
"""The same if its playbooks have failed, or systemd has given up on a unit."""


class Replacing:
    """The replacement of one host, or of several that need only the playbooks.

    Any method raises Stopped, LabError or OSError.

    A step that fails and a host that does not return are findings, unless the twin or the host's peers are
    the cause. Lost writes are left to the judge.
    """

    def __init__(
        self, runner: JobRunner, standing_in: StandingIn, planned: PlannedRehearsal, record: Rehearsal
    ):
        self._runner = runner
        self._standing_in = standing_in
        self._planned = planned
        self._record = record
        self._run = runner.rehearsing.run
        self._hosts = runner.rehearsing.fault.targets
        self._names = listed(self._hosts)
        self._has_peers = all(map(self._peers_of, self._hosts))
        self._sees_requests = all(part.is_url for part in self._run.plan.load)  # a command may take any time

    def _peers_of(self, host: str) -> list[str]:
        groups = [group.nodes for group in self._run.plan.site.groups if host in group.nodes]
        return list(dict.fromkeys(node for nodes in groups for node in nodes if node not in self._hosts))

    def items(self) -> Iterator[Item]:
        """Take the steps in turn, and yield what they have shown."""
        planned = self._planned
        if not all(can_replace(self._standing_in.paths, host) for host in self._hosts):
            self._record.words = "not checked"
            yield self._unchecked(
                "The twin has no copy from before its playbooks; run `testbed down` and `up`."
            )
            return
        backup_s = self._runner.now_s()
        if not (result := self._back_up()).has_succeeded:
            yield self._of_step("backup", result, BACKUP_FAILED)
            return
        self._expect_restore(is_due=True)
        replaced_s = self._record.replaced_s = self._runner.now_s()
        self._record.write(self._run.folder)
        for host in self._hosts:
            replace_host(self._standing_in.paths, host)
        self._standing_in.install_trust(self._hosts)  # the new disk may be older than an authority
        name, result = self._set_up()
        self._expect_restore(is_due=False)
        self._reopen_relays()
        if planned.backup:
            self._record.unsaved_s = (backup_s, self._runner.now_s())
        if result.obstacle and (planned.backup or not self._has_peers):
            self._record.lacks_host = True
            yield self._of_step(name, result, NOT_REPLACED)
            return
        missing = self._await_return(RETURN_S if result.has_succeeded else HOPELESS_S)
        back_s = self._runner.now_s() - replaced_s
        has_rejoined = result.has_succeeded and missing in ([], [NOT_SERVING])
        if self._has_peers and not planned.backup and not has_rejoined:
            self._record.left_out = list(self._hosts)
        refused = {} if has_rejoined or planned.is_promised else self._refused_units(missing)
        if refused and result.has_succeeded:
            missing = unexplained(missing, refused, self._known_flows())
        # A playbook stops at the refused unit, so nothing else on that host can be judged.
        if refused and not (result.has_succeeded and missing):
            yield self._of_refusal(refused)
        elif not result.has_succeeded:
            yield self._of_step(name, result, NOT_REPLACED)
        else:
            yield self._of_return(missing, back_s)
        for second in filter(None, map(self._second_cluster, self._hosts)):
            self._record.words = "second cluster"
            yield second
        if planned.backup and not self._run.plan.checks_data:
            self._record.words += ", no data checked"
            yield self._unchecked(
                f"No data of {self._names} was checked. For that, add a store as a load, or a check."
            )

    def _back_up(self) -> StepResult:
        result = self._step("backup", self._planned.backup)
        if not (result.has_succeeded and self._planned.kept_folder):
            return result
        return self._tar("--create", "--", f"{self._planned.kept_folder.strip('/')}/.")  # it may be a link

    def _set_up(self) -> tuple[str, StepResult]:
        """Return the name and the result of the last step that has run."""
        result = self._step("deploy", self._planned.deploy)
        if not result.has_succeeded:
            return "deploy", result
        if self._planned.kept_folder:
            copied = self._tar("--extract", "--keep-directory-symlink")
            if not copied.has_succeeded:
                raise Stopped(f"the kept folder was not put back: {copied.log or copied.obstacle}")
        return "restore", self._step("restore", self._planned.restore)

    def _expect_restore(self, is_due: bool) -> None:
        """Keep the loads from creating their tables on the new disk before the restore does, or let them."""
        if not self._planned.restore:
            return
        for part, *_others in self._run.plan.store_writers:
            question = {"place": store_of(self._run.name, part)["place"], "is_due": is_due}
            host = self._runner.rehearsing.hosts.by_name[part.host]
            if problem := problem_of(host.ask_in_turn("expect_restore", question, ANSWER_S)):
                raise Stopped(f"{part.host}: {problem}")

    def _reopen_relays(self) -> None:
        """Give the new disk the relays of the old one. If one stays closed, its store cannot be read back."""
        for part, *_others in self._run.plan.store_writers:
            open_relay(self._runner.rehearsing.hosts, part.host, store_of(self._run.name, part))

    def _step(self, name: str, step: PlannedStep | None) -> StepResult:
        variables = json.dumps({"testbed_replaced_host": self._hosts[0]})
        return run_step(name, step, self._runner, ["-e", variables]) if step else StepResult()

    def _tar(self, *arguments: str) -> StepResult:
        command = ["sh", "-c", TAR, "tar", f"--file={KEPT}", "--directory=/", *arguments]
        step = PlannedStep(limit_s=COPY_S, command=command, nodes=self._hosts)
        return run_step("kept_folder", step, self._runner)

    def _maps(self) -> RunMaps:
        maps = RunMaps.read(self._run.folder)
        if maps is None:
            raise Stopped("the site has no map")
        return maps

    def _known_flows(self) -> list[Flow]:
        maps = self._maps()
        return [*maps.baseline.flows, *maps.before.flows]

    def _await_return(self, limit_s: float) -> list[Return]:
        """Wait until the site has all that it had, and serves; returns what it still lacks."""
        plan = self._run.plan
        before = self._maps().before
        cartographer = Cartographer.of_plan(plan, self._runner.rehearsing.hosts)
        serving = Serving(self._run)
        began_s = time.monotonic()
        while True:
            now = cartographer.sockets(WINDOW_S if plan.site.has_peers else 0.0)
            missing = [Return(missing=problem) for problem in now.problems.values()]
            missing += missing_parts(before, now, plan.site.peer_groups, plan.site.accepted)
            if self._sees_requests and not serving.has_served_since(self._record.replaced_s or 0.0):
                missing = missing or [NOT_SERVING]
            is_abandoned = any(now.abandoned.values())
            patience_s = min(HOPELESS_S, limit_s) if is_abandoned else limit_s
            if not missing or time.monotonic() - began_s >= patience_s:
                return missing
            self._runner.pause(0.5)

    def _refused_units(self, missing: list[Return]) -> dict[str, str]:
        """Return the units of the new host that their peers have refused, with the words that show it."""
        refused: dict[str, str] = {}
        for host in self._hosts:
            own = [group for group in self._run.plan.site.groups if host in group.nodes]
            with_peers = {group.unit for group in own if len(group.nodes) > 1}
            units = sorted(with_peers & {part.unit for part in missing})
            answer = self._runner.ask(host, "after_boot", {"units": units}, BootFacts)
            refused |= refused_units({unit: answer.journals.get(unit, []) for unit in units})
        return refused

    def _of_refusal(self, refused: dict[str, str]) -> Item:
        unit, words = next(iter(refused.items()))
        self._record.words = "refused by its peers"
        return self._unchecked(
            f'The peers of the new {self._names} refuse its {short_name(unit)} ("{words}"). '
            "Name the playbook that makes them accept it, and sets it up, in system.yml: "
            f"`rehearse: {{replacement: {{{self._hosts[0]}: {{deploy: add-member.yml}}}}}}`."
        )

    def _of_return(self, missing: list[Return], back_s: float) -> Item:
        if not missing:
            duration = took(back_s - CALM_S if self._sees_requests else back_s)
            verb = "serves" if self._sees_requests else "runs"
            self._record.words = f"{verb if self._planned.backup else 'back'} after {duration}"
            sentence = " ".join(f"The new {host} {verb} after {duration}." for host in self._hosts)
            return Item(name=self._names, status=Status.PASSED, sentence=sentence)
        if missing == [NOT_SERVING]:  # the judge fails that from the history, and knows a starved machine
            self._record.words = "does not serve"
            sentence = f"The new {self._names} runs, but was not seen to serve."
            return Item(name=self._names, status=Status.UNDECIDED, sentence=sentence, hosts=self._hosts)
        self._record.words = "does not serve" if self._planned.backup else "does not rejoin"
        sentence = f"The new {self._names} {self._record.words}: {missing[0].missing.removesuffix('.')}."
        deploy = self._planned.deploy
        where = deploy.playbook.files[:1] if deploy and deploy.playbook else []
        return self._failure(sentence, NOT_REPLACED, StepResult(where=where))

    def _of_step(self, name: str, result: StepResult, kind: str) -> Item:
        subject = {"backup": "The backup of", "deploy": "Setting up the new", "restore": "The restore of"}[
            name
        ]
        if result.obstacle:
            self._record.words = "not checked"
            return self._unchecked(f"{subject} {self._names} was not checked: {result.obstacle}.")
        self._record.words = f"{name} failed"
        item = self._failure(f"{subject} {self._names} fails: {result.failure}.", kind, result)
        if name == "restore" and not self._planned.kept_folder:
            item.why = [f"A backup that lies only on {self._names} is lost with its disk."]
        return item

    def _failure(self, sentence: str, kind: str, result: StepResult) -> Item:
        title = (
            f"The backup of {self._names} fails"
            if kind == BACKUP_FAILED
            else f"{self._names} cannot be replaced"
        )
        return Item(
            name=self._names, status=Status.FAILED, sentence=sentence, hosts=self._hosts, kind=kind,
            title=title, log=result.log, where=list(result.where),
        )  # fmt: skip

    def _unchecked(self, sentence: str) -> Item:
        return Item(name=self._names, status=Status.NOT_CHECKED, sentence=sentence, hosts=self._hosts)

    def _second_cluster(self, host: str) -> Item | None:
        """Return the finding that the new host takes writes, but lacks one that a peer has."""
        if self._planned.backup or not self._has_peers:
            return None
        for place in range(len(self._run.plan.store_writers)):
            if self._has_first_write(place, host) is False:
                having = [peer for peer in self._peers_of(host) if self._has_first_write(place, peer)]
                if having:
                    return self._founded(host, having)
        return None

    def _has_first_write(self, place: int, host: str) -> bool | None:
        """Return whether a host's own server has the first write of a load; None if it takes no write."""
        group = self._run.plan.store_writers[place]
        question = {
            "run": self._run.name,
            "store": store_of(self._run.name, group[0]),
            "generators": [part.generator for part in group],
            "address": next(node.address for node in self._run.plan.nodes if node.name == host),
        }
        has_first = (
            self._runner.rehearsing.hosts.by_name[group[0].host]
            .ask_in_turn("ask_server", question)
            .get("has_first")
        )
        return has_first if isinstance(has_first, bool) else None

    def _founded(self, host: str, peers: list[str]) -> Item:
        played = read_playbook_runs(self._run.folder, []).values()
        tasks = [task for run in played for task in run.having("changed")]
        of_peers = {task.place for run in played for task in run.tasks if task.host != host}
        own = [task.place for task in tasks if task.host == host and task.place not in of_peers]
        return Item(
            name=host,
            status=Status.FAILED,
            hosts=[host],
            kind=SECOND_CLUSTER,
            title=f"The new {host} founds a second cluster",
            sentence=f"The new {host} takes writes, but lacks the earlier ones of {listed(peers)}.",
            why=["Its playbooks treat it as the first host of a new cluster."],
            where=[f"{place} ran only on {host}" for place in list(dict.fromkeys(own))[:3]],
        )
