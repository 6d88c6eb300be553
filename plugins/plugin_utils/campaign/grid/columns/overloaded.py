# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The column that asks whether a site recovers from overload (docs/reference/rehearsals.md)."""

from __future__ import annotations

from collections.abc import Iterable

from ....plan.promises import promises_of
from ....records.rehearsal import Item
from ....strategy.cell_id import ALL_HOSTS
from ....strategy.space import Space
from ....system.rehearse import Rehearse
from ..cell_progress import CellProgress, CellRun
from ..column import GridCell
from ..grid_results import Table
from ..rehearsals.overload_verdicts import overload_verdict
from ..rehearsals.overloading import Overloading
from ..rows import Target
from .rehearsals import Rehearsal, RunningSite


class Overloaded(Rehearsal):
    """Has one cell for a site with a load over HTTP."""

    def rehearse(self, site: RunningSite) -> Iterable[Item]:
        """Raise the load until the site fails, and wait for it to serve again."""
        item, site.record.words = overload_verdict(Overloading(site.runner).carry_out(), site.runner.origins)
        return [item]

    def is_on(self, rehearse: Rehearse, space: Space) -> bool:
        """Return the key `overload`."""
        return rehearse.overload

    def targets(self, space: Space) -> tuple[Table, Iterable[Target]]:
        """Return the whole site, if a load has a URL that can be sent more often."""
        urls = (load.url for load in promises_of(space.system, space.cluster).users_loads)
        has_http = any(str(url).lower().startswith(("http://", "https://")) for url in urls)
        return "load", [Target(ALL_HOSTS, tuple(space.members))] if has_http else []

    def next_run(self, cell: GridCell, runs: CellProgress) -> CellRun | None:
        """Return the usual run, with all other labs idle: it needs the whole machine."""
        run = super().next_run(cell, runs)
        if run:
            run.options.runs_alone = True
        return run
