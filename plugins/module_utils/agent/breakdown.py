# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Faults that last until the controller ends them, while it waits for a twin's monitoring to notice.

They are in the undo journal of the run, so they also end with that.
"""

from __future__ import annotations

import time
from collections.abc import Sequence
from typing import Any

from ..fault import Context, Fault
from ..faults import _start_ban
from ..faults.interface import Interface
from ..faults.process import ProcessFault
from ..linux import service_units
from ..linux.hosted_units import is_hosted
from .enrolment import require_own_host
from .heal import active_units
from .undo import UndoJournal

FAULT_ID = "breakdown"


def break_units(check: bool, run: str, units: Sequence[str]) -> dict[str, Any]:
    """Kill some units, and make their starts fail.

    So systemd does what it would in a real breakdown: it restarts them, gives up, and runs `OnFailure=`.
    A container or a program under supervisor is stopped instead.
    """
    fault = ProcessFault(_context(run, {"action": "kill", "units": list(units)}))
    _record("process", fault)
    services = [name for name in fault.before if not is_hosted(name)]
    _start_ban.ban(fault.name, services, _start_ban.failing_text(fault.marker))
    fault.apply()
    if hosted := list(filter(is_hosted, fault.before)):
        service_units.systemctl("stop", "--no-block", "--", *hosted)
    return {}


def unplug_host(check: bool, run: str, interfaces: Sequence[str]) -> dict[str, Any]:
    """Take the site's interfaces of this host down."""
    fault = Interface(_context(run, {"names": list(interfaces)}))
    _record("interface", fault)
    fault.apply()
    return {}


def end_breakdown(check: bool, run: str) -> dict[str, Any]:
    """Revert either fault."""
    UndoJournal().revert_one(run, FAULT_ID)
    return {}


def _context(run: str, program: dict[str, Any]) -> Context:
    require_own_host()
    if not active_units(run):  # nothing would end the fault
        raise RuntimeError("the run has ended on this host")
    return Context(run, FAULT_ID, program, time.time_ns(), time.time_ns(), scheduled=True)


def _record(kind: str, fault: Fault) -> None:
    UndoJournal().add(fault.context.run, FAULT_ID, kind, fault.undo())
