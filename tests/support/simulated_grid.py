# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`testbed grid` on the simulated site, without labs."""

from __future__ import annotations

import random
from pathlib import Path
from unittest import mock

from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.beginning import first_fields
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.choosing_cells import (
    read_selection,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.grid_run import GridRun
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.stages.boots import TwinFacts
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.summary import GridSummary
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.outage import FaultCost, Outage
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.drawable import build_space
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.plan_words import plan_words
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.promised_faults import judges_outage
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.subject import read_subject
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.timing import Timing
from ansible_collections.foundation.testbed.tests.support.outcomes import flat_outcome
from ansible_collections.foundation.testbed.tests.support.simulated_site import FLOATING, site


def space_of(cluster=None, only=()):
    cluster = cluster or site()
    space = build_space(read_subject("own", cluster, None), cluster, only_grid=True)
    space.selection = read_selection(only, space, Path("runs"))
    return space


def plan_of(job):
    return job.about.failing.plan if job.remedies else job.about.plan


class Simulation:
    """Stands in for the labs. `outage_s` gives what a job's last fault costs, from its plan in words.

    With `boot`, which gives the result of such a job, the site is a twin that begins with a boot.
    """

    def __init__(self, space, outage_s=lambda _words, _job: 0.0, changed=lambda _words, _job: {}, **settings):
        self.space = space
        self.outage_s = outage_s
        self.changed = changed
        self.labs = settings.get("labs", 3)
        self.stop_after = settings.get("stop_after")
        self.dice = random.Random(settings.get("seed", 0))
        self.ends_next = settings.get("ends_next", lambda running: running[self.dice.randrange(len(running))])
        self.jobs = []
        shard = settings.get("shard", (1, 1))
        self.summary = GridSummary(**first_fields(space, shard, ""), selection=space.selection)
        self.summary = self.summary.model_copy(update=settings.get("summary", {}))
        self.folder = Path(f"runs/{settings.get('number', 1)}-grid-own-{shard[0]}")
        self.summary.run = self.folder.name
        self.folder.mkdir(parents=True, exist_ok=True)
        self.live = mock.Mock(redraws=False)
        self.boot = settings.get("boot")
        twin = TwinFacts(has_copies=False, is_current=True, playbook_s=300) if self.boot else None
        failed_rows = settings.get("failed_rows", ())
        GridRun(space, self.summary, self.folder, self.live, self.labs, self.labs > 1, twin, failed_rows).run(
            self, self.is_interrupted
        )

    def is_interrupted(self):
        return len(self.jobs) == self.stop_after

    def check(self, _samples):
        return {}

    def carry_out(self, work, interrupted, in_copies=False):
        running = []
        while work.left_s() > 0 and not interrupted():
            while len(running) < self.labs and (job := work.next_job(running)):
                running.append(job)
            job = self.ends_next(running)
            running.remove(job)
            self.jobs.append(job)
            assert job.remedies or not in_copies
            work.record(job, self.outcome(job), None)

    def outcome(self, job):
        if job.only_boots:
            return flat_outcome(boot=self.boot(job))
        plan = plan_of(job)
        said = plan_words(plan, self.space)
        cost = FaultCost()
        if plan.faults and (outage_s := self.outage_s(said, job)):
            last = plan.faults[-1]
            length_s = min(outage_s, last.for_ms / 1000)
            cost.during = Outage(
                from_s=2,
                to_s=2 + length_s,
                proved_s=length_s,
                during=[last.id],
                until_heal=length_s < outage_s,
            )
        is_too_long = cost.longest_s > 5 and judges_outage(plan, self.space)
        fields = {
            "failures": {"outage": "It was too long."} if is_too_long else {},
            "timing": Timing(restart_s=0.3),
            "connections": [("lb2", "web1")],
            "holders": {FLOATING: "lb2"},
            "cost": cost,
            "follows": self.followed_by(job),
        }
        return flat_outcome(**fields | self.changed(said, job))

    def followed_by(self, job):
        earlier = [other for other in self.jobs[:-1] if not other.remedies]
        return f"own-{earlier[-1].about.number}" if job.chain > 1 and earlier else ""

    def cell(self, row, column):
        return next(cell for cell in self.summary.grid.cells if (cell.row, cell.column) == (row, column))

    def runs(self, said):
        return [job for job in self.jobs if said in plan_words(plan_of(job), self.space)]
