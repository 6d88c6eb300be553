# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the parts of a valid contract that can have no effect."""

from __future__ import annotations

from collections.abc import Iterator

from ...module_utils.contracts.substitution import variables
from ...module_utils.mistake import Mistake
from ..inputs.validation import no_effect
from .file import Contract

ONLY_IN_STEPS = ("patches", "malformed", "unchanged", "side_effects")


def unused_parts(contract: Contract) -> Iterator[Mistake]:
    """Yield a warning for each such part."""
    steps = {(step.operation, step.outcome) for case in contract.cases for step in case.steps}
    compared = {f for name, case in steps for f in contract.operations[name].outcomes[case].unchanged}
    for name, operation in contract.operations.items():
        if operation.volatile and name not in compared:
            yield no_effect(f"operations.{name}.volatile", "no step has this operation in unchanged")
        for case, outcome in operation.outcomes.items():
            for key in ONLY_IN_STEPS:
                if getattr(outcome, key) and (name, case) not in steps:
                    yield no_effect(f"operations.{name}.outcomes.{case}.{key}", "no step has this outcome")
    used = variables(contract.model_dump())
    for key, given in _values(contract):
        yield from (no_effect(f"{key}.{name}", "nothing uses this variable") for name in given.keys() - used)


def _values(contract: Contract) -> Iterator[tuple[str, dict[str, object]]]:
    """Yield each mapping that gives values to variables, with its key."""
    for i, case in enumerate(contract.cases):
        yield f"cases[{i}].variables", case.variables
        yield from ((f"cases[{i}].steps[{j}].inputs", step.inputs) for j, step in enumerate(case.steps))
    for name, operation in contract.operations.items():
        for word, outcome in operation.outcomes.items():
            for title, effect in outcome.side_effects.items():
                yield f"operations.{name}.outcomes.{word}.side_effects.{title}.inputs", effect.inputs
