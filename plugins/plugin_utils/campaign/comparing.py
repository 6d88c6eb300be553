# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read what `testbed regress --before --after` is to compare."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ...module_utils.cluster_view import ClusterView
from ...module_utils.values import not_allowed, quoted
from ..inputs.validation import InputError, parse_model
from ..plan.compiler import compile_plan
from ..scenario.scenario import Scenario
from ..strategy.findings.comparison import MOST_RUNS, USUAL_RUNS, Comparison
from ..strategy.findings.regression import Regression, Version
from ..system.system_options import Option, role_variables, wrong_options


def comparison_of(
    finding: Regression, before: Sequence[str], after: Sequence[str], runs: int | None, cluster: ClusterView
) -> Comparison:
    """Return a finding with two sets of options, each given as `OPTION=VALUE`; raises InputError."""
    declared, own = cluster.options[finding.parsed.system], finding.parsed.options
    sides = [_changed(own, given, declared, side) for side, given in (("before", before), ("after", after))]
    first, second = (role_variables(options, declared) for options in sides)
    names = [
        name for name, option in declared.items() if first.get(option.variable) != second.get(option.variable)
    ]
    if not names:
        given = (
            f"given {quoted(' '.join(after or before))}, so that both sides of {finding.name} are the same"
        )
        raise InputError([f"{'after' if after else 'before'}: {given}; allowed: options that differ"])
    certified = finding.parsed.finding.runs if finding.parsed.finding else 0
    runs, versions = runs or min(max(certified, USUAL_RUNS), MOST_RUNS), []
    for options in sides:
        scenario = finding.data | {"options": options}
        compile_plan(finding.name, parse_model(Scenario, scenario, finding.name), cluster)
        words = ", ".join(
            f"{name}={options[name]}" if name in options else f"the default {name}" for name in names
        )
        versions.append(Version(scenario, runs, words))
    return Comparison(finding, *versions)


def _changed(
    own: Mapping[str, Any], given: Sequence[str], declared: Mapping[str, Option], side: str
) -> dict[str, Any]:
    """Return a finding's options with the given ones; an empty value stands for the role's default."""
    changes: dict[str, str] = {}
    for text in given:
        name, equals, value = (part.strip() for part in text.partition("="))
        if not equals or name in changes:
            raise InputError([f"{side}: given {quoted(text)}; allowed: OPTION=VALUE, once for each option"])
        if name not in declared:
            raise InputError([f"{side}: {not_allowed(name, declared)}; system.yml declares the options"])
        changes[name] = value
    options = {name: value for name, value in {**own, **changes}.items() if value != ""}
    if problems := [f"{side}: {problem}" for problem in wrong_options(options, declared)]:
        raise InputError(problems)
    return options
