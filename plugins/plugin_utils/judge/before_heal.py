# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Which units had not come back by themselves when a fault was healed. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Annotated

from pydantic import AfterValidator, BaseModel

from ...module_utils.agent.ledger import BEFORE_HEAL
from ...module_utils.fault import UNIT
from ..inputs.printable import printable
from ..records.ledger_entry import Entry
from ..records.plan import Plan
from ..records.results import JudgedFault

Name = Annotated[str, AfterValidator(lambda name: printable(name, 255))]


class Look(BaseModel):
    """The units of a node that systemd had given up on, and those that it was still going to start."""

    node: Name
    t_s: float
    down: list[Name]
    starting: list[Name]


def looks_of(
    fault: JudgedFault, plan: Plan, faults: Sequence[JudgedFault], ledger: Sequence[Entry]
) -> list[Look]:
    """Return the looks before a fault's heal, except where another fault may have stopped the units."""
    own = (entry for entry in ledger if (entry.get("event"), entry.get("fault")) == (BEFORE_HEAL, fault.id))
    from_s = fault.window(plan.fault(fault.id))[0]
    looks = []
    for look in map(Look.model_validate, own):
        others = (other for other in faults if other.id != fault.id and look.node in other.evidence.nodes)
        if not any(_stops_units(other, plan, from_s, look.t_s) for other in others):
            looks.append(look)
    return looks


def _stops_units(fault: JudgedFault, plan: Plan, from_s: float, to_s: float) -> bool:
    planned = plan.fault(fault.id)
    start_s, end_s = fault.window(planned)
    return UNIT in planned.kind.disables and start_s <= to_s and from_s <= end_s
