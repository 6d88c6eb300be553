# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An entry of `accepted_failures` in `system.yml`: a known failure that does not fail a search."""

from __future__ import annotations

from typing import Annotated

from pydantic import BeforeValidator

from ...module_utils.fault import fault_class, fault_kinds
from ...module_utils.faults.action import rehearsals
from ...module_utils.values import text
from ..inputs.fields import among
from ..inputs.hand_written import HandWritten

Text = Annotated[str, BeforeValidator(text(r"\s*\S[\s\S]{0,299}", "a text of 1 to 300 characters"))]


def _fault_names() -> list[str]:
    variants = (variant for kind in fault_kinds() for variant in fault_class(kind).variants)
    names = [*fault_kinds(), *(variant.name for variant in variants if not variant.in_sweep)]
    return [*names, *(cell.name for cell in rehearsals().values())]


class AcceptedFailure(HandWritten):
    """The kind of a `failure`, and the type or variant of the `fault` that may cause it."""

    failure: Text
    """The `kind` that a grid's page or a search gives with the finding, such as `data-loss`, or the name of a
    check.
    """
    fault: Annotated[str, among(_fault_names)]
    """The fault type or [variant](search-reference.md#what-is-drawn) that may cause it, such as `power` or
    `crash-all`, or a [rehearsal](rehearsals.md), such as `scheduled-jobs`.
    """
    reason: Text
    """Why you accept it. Every search shows this."""
