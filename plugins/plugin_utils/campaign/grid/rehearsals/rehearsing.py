# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Carry out the rehearsal of a run, and record it."""

from __future__ import annotations

from .....module_utils.faults.action import rehearsals
from .....module_utils.lab.command import LabError
from ....engine.hosts import Rehearsing
from ....inputs.printable import printable
from ....records.origins import read_origins
from ....records.rehearsal import MAX_ITEMS, Rehearsal
from ....twin.outside_calls import watching_outside
from ....twin.standing_in import StandingIn
from ..columns import rehearsing_column
from ..columns.rehearsals import RunningSite
from .job_runner import JobRunner, Stopped
from .job_verdicts import ran_job

IDLE_S = 2.0
"""The hosts are watched for so long before the first job, to learn which outside hosts they call anyway."""


def rehearse(rehearsing: Rehearsing, standing_in: StandingIn) -> None:
    """Write the record of a rehearsal at its start, and again at its end."""
    run = rehearsing.run
    planned = rehearsing.fault.rehearsal
    if planned is None:
        return
    record = Rehearsal(fault=rehearsing.fault.id, from_s=round(run.now_s(), 3))
    record.took_site_down = rehearsals()[planned.kind].takes_site_down
    record.write(run.folder)
    try:
        with watching_outside(standing_in.paths, standing_in.lab.site) as outside:
            runner = JobRunner(rehearsing, outside, read_origins(standing_in.paths.home))
            runner.pause(IDLE_S)
            column = rehearsing_column(planned.kind)
            record.items.extend(column.rehearse(RunningSite(runner, standing_in, planned, record)))
            record.words = record.words or column.sum_up(record.items)
            record.jobs = [ran_job(run, runner.origins) for run in runner.scheduled_runs[:MAX_ITEMS]]
    except (Stopped, LabError, OSError) as error:
        record.problem = printable(error, 400)
    del record.items[MAX_ITEMS:]
    record.to_s = round(run.now_s(), 3)
    record.write(run.folder)
