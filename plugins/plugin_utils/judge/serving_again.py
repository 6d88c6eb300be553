# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How long a single point of failure took to serve again. Pure."""

from __future__ import annotations

from collections.abc import Sequence

from ..records.outage import Outage, ServingAgain
from ..records.plan import Plan
from ..records.plan_site import CALM_S, LEAST_TAIL_S
from ..records.results import JudgedFault
from ..records.site_map import Return


def left_alone_s(fault: JudgedFault, plan: Plan) -> float:
    """Return when a fault has left its hosts to themselves. A unit that stays down waits for the heal."""
    planned = plan.fault(fault.id)
    from_s, to_s = fault.window(planned)
    if planned.kind.acts_throughout(planned.params) or fault.stayed_down:
        return to_s
    return planned.start_s if planned.power else from_s  # a reboot is seen only after the shutdown


def time_to_serve(from_s: float, returned: Return, outages: Sequence[Outage]) -> ServingAgain:
    """Return the time until the units and ports are back, and the requests succeed."""
    serves_s = from_s
    is_back = returned.whole_s is not None
    for outage in outages:
        calm_from_s = max(serves_s, returned.whole_s or 0.0)
        follows_closely = outage.from_s <= max(calm_from_s + CALM_S, from_s + LEAST_TAIL_S)
        if follows_closely and outage.to_s > serves_s:
            serves_s = outage.to_s
            is_back = is_back and not outage.until_end
    least_s = max(serves_s, returned.missing_s) - from_s
    most_s = max(serves_s, returned.whole_s or 0.0) - from_s
    served = ServingAgain(from_s=round(from_s, 3), least_s=round(least_s, 3))
    if is_back:
        served.most_s = round(most_s, 3)
    if returned.missing_s + CALM_S > serves_s:
        served.unit = returned.unit
        served.missing = returned.missing
    return served
