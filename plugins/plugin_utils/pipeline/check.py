# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check what a pipeline refers to before its first stage starts: clusters, scenarios, contracts and tests."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

from ...module_utils.cluster_view import ClusterView
from ...module_utils.mistake import Mistake
from ...module_utils.values import not_among, quoted
from ...module_utils.words import duration
from ..campaign import regress
from ..campaign.beginning import parse_budget, require_reset
from ..contracts.reading import contract_files
from ..inputs.validation import InputError, Source
from ..plan.importing import Importing
from ..scenario.scenario import ALL
from ..strategy.drawable import build_space
from ..strategy.subject import read_subject
from ..suites.suite import choose
from .file import Pipeline, Stage
from .job import Step
from .plan import campaign_steps

# Reads the cluster of an inventory; raises InputError.
ReadCluster = Callable[[Path], ClusterView]


class References:
    """What the stages refer to, by the stage's name; raises InputError with one line for each mistake."""

    def __init__(self, pipeline: Pipeline, source: Source, home: Path, read_cluster: ReadCluster):
        self.scenarios: dict[str, list[Path]] = {stage.name: [] for stage in pipeline.stages}
        self.testbeds = dict.fromkeys(self.scenarios, "")
        self._source, self._home = source, home
        self._parallel: set[str] = set()
        self._problems: list[Mistake] = []
        for number, stage in enumerate(pipeline.stages):
            self._check_tests(f"stages[{number}]", stage)
            if stage.cluster:
                self._check_cluster(f"stages[{number}]", stage, read_cluster)
        if self._problems:
            raise InputError(self._problems)

    def _refuse(self, mistake: Mistake) -> None:
        self._problems.append(self._source.placed(mistake))

    def _check_tests(self, key: str, stage: Stage) -> None:
        for place, test in enumerate(stage.tests):
            if not (self._home / test.split("::")[0]).exists():
                allowed = "an existing file or folder"
                self._refuse(Mistake(f"{key}.tests[{place}]", given=quoted(test), allowed=allowed))

    def _check_cluster(self, key: str, stage: Stage, read_cluster: ReadCluster) -> None:
        inventory = self._home / str(stage.cluster)
        if not (inventory / "cluster.yml").is_file():
            allowed = "a folder with a cluster.yml"
            self._refuse(Mistake(f"{key}.cluster", given=quoted(stage.cluster), allowed=allowed))
            return
        try:
            view = read_cluster(inventory)
        except InputError as error:
            self._problems += error.mistakes
            return
        view = replace(view, secrets={*view.secrets, *stage.variables})
        if stage.parallel and view.testbed_id in self._parallel:
            given = f"{quoted(stage.cluster)}, which another parallel stage uses"
            self._refuse(Mistake(f"{key}.cluster", given=given, allowed="a cluster with its own testbed_id"))
        self._parallel |= {view.testbed_id} if stage.parallel else set()
        self.testbeds[stage.name] = view.testbed_id
        contracts = [ALL, *(path.stem for path in contract_files(sorted(view.workloads)))]
        for place, name in enumerate(stage.contracts):
            if name not in contracts:
                self._refuse(not_among(f"{key}.contracts[{place}]", name, contracts))
        self._choose(key, stage, view)
        for step in campaign_steps(stage, self._home):
            try:
                _check_campaign(step, view)
            except InputError as error:
                for problem in error.problems:
                    self._refuse(
                        Mistake(f"{key}.{'searches' if step.kind == 'search' else step.kind}", problem)
                    )

    def _choose(self, key: str, stage: Stage, view: ClusterView) -> None:
        """Compile the stage's scenarios for its cluster."""
        overrides = {key: value for key, value in stage.variables.items() if key in ("seed", "time_scale")}
        total_s = sum(search.budget for search in stage.searches)
        for place, name in enumerate(stage.scenarios):
            near = self._home / name
            try:
                chosen = choose(
                    str(near) if near.is_file() else name, view, how=Importing(overrides=overrides)
                )
            except InputError as error:
                for mistake in error.mistakes:
                    if mistake.key == "scenario" and not mistake.file:
                        self._refuse(mistake.moved("scenario", f"{key}.scenarios[{place}]"))
                    else:
                        self._problems.append(mistake)  # with the line in the scenario's own file
                continue
            self.scenarios[stage.name] += chosen.paths
            total_s += sum(chosen.durations_s.values())
        if total_s >= stage.time_limit:
            given = f"{duration(stage.time_limit)} for scenarios of {duration(total_s)}"
            self._refuse(Mistake(f"{key}.time_limit", given=given, allowed="more than that"))


def _check_campaign(step: Step, view: ClusterView) -> None:
    """Raise InputError if a search, or the run of findings, would be refused."""
    given = step.variables
    if step.kind == "search":
        subject = read_subject(given["scenario"], view, None)
        require_reset(subject.parsed.system, view)
        parse_budget(given["budget"], build_space(subject, view))
    else:
        regress.choose(given["findings"], Path(given["testbed_findings_dir"]), view, regress.MISS)
