# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a controller asks of the hosts of a site: what runs there, whether it serves, and its map."""

from __future__ import annotations

from functools import partial
from typing import Any, Optional

from ..checks import tiers
from ..linux import socket_activation
from ..load import client_variables
from ..packets.addresses import announced_addresses
from . import heal as healing
from . import load_tries, lock, run_folders, site_look, site_start
from . import preflight as checks
from .enrolment import require_own_host
from .problems import TaskFailed

Answer = dict[str, Any]


def wake_units(check: bool, units: list[str]) -> Answer:
    """Start those of some units that wait behind their sockets, on this host of a twin."""
    require_own_host()
    socket_activation.wake(units)
    return {}


def restore_folders(check: bool, folders: list[run_folders.Folder], units: list[str]) -> Answer:
    """Create the missing folders in /run of this host of a twin, and restart the units that may need them."""
    require_own_host()
    created = run_folders.create_missing(folders)
    if created:
        site_start.restart_running(units)
    return {"created": created}


def addresses(check: bool) -> Answer:
    """Report the addresses that this host answers for, including floating ones."""
    return {"addresses": [str(address.ip) for address in announced_addresses()]}


def start_site(
    check: bool,
    wanted: list[str],
    unwanted: list[str],
    systems: list[str],
    own_parts: dict[str, tiers.OwnPart],
    values: dict[str, str],
    agent: str,
) -> Answer:
    """Start the units that this host of a twin lacks, and report how ready it is."""
    require_own_host()
    tiers.store(own_parts)  # these two may have changed since the deployment
    if values:
        client_variables.store(values)
    return site_start.readiness(site_start.start_units(wanted, unwanted), systems, agent)


def try_load(check: bool, agent: str, **load: Any) -> Answer:
    """Send the load of a system once, unless the next run must first bring the user's present scripts."""
    is_testable = load["request"] or site_start.is_current(agent)
    return {"error": load_tries.load_error(load) if is_testable else ""}


def look(
    check: bool, units: list[str], seconds: float, counts: bool, load: Optional[dict[str, Any]] = None
) -> Answer:
    """Watch this host's sockets for the map, and send a `load` meanwhile unless a run is active."""
    if load and (refusal := checks.missing_consent(load["consent"])):
        raise TaskFailed(refusal)
    if load and (lock.read_lock() or healing.active_units()):
        load = None
    try:
        return site_look.look(units, seconds, counts, partial(load_tries.send_load, load))
    except OSError as error:
        raise TaskFailed(str(error)) from None
