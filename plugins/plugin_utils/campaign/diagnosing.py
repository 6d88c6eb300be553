# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Add to the outcome of a failed episode why it has failed, while its lab is still in that state."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cache

from ..diagnosis.diagnosis import Diagnosis
from ..diagnosis.failures import diagnose
from ..diagnosis.scene import Scene
from ..engine.examining import ask_for_facts
from ..engine.hosts import Hosts
from ..engine.run import Run
from ..inputs.printable import printable
from ..records.log_lines import LogLine, Logs
from ..records.origins import Origin
from ..records.results import Results
from ..records.run_records import RunRecords
from ..records.site_map import SiteMap
from ..strategy.outcome import Outcome


def diagnoses_of(
    outcome: Outcome,
    run: Run,
    hosts: Hosts,
    judged: tuple[Results, RunRecords],
    site_map: SiteMap | None,
    origins: Sequence[Origin],
) -> dict[str, Diagnosis]:
    """Return what the facts say about each failure of an episode of a site or an application."""
    results, records = judged
    if not (records.plan and records.plan.site.groups):
        return {}
    logs = Logs(run.folder, records.run)

    @cache
    def log_of(node: str, unit: str) -> list[LogLine]:
        return list(logs.of_unit(node, unit))

    facts = ask_for_facts(run, hosts, origins, log_of, records.start_wall_ns or run.state.began_wall_ns)
    known_map = site_map or outcome.site.site_map or SiteMap()
    scene = Scene(records.plan, results, records, known_map, facts, origins, log_of)
    try:
        return diagnose(scene, [*outcome.failures, *outcome.separate])
    except Exception as error:  # the failure itself must not be lost
        why = printable(f"The testbed has failed to explain this: {type(error).__name__}: {error}", 300)
        return {kind: Diagnosis(why=[why]) for kind in outcome.failures}
