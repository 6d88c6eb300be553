# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Attach a host whose services already run. The testbed owns only its agent there, and installs no package.

The marker is written first and removed last, so both directions can be repeated after an interruption.
"""

from __future__ import annotations

import os
import shutil
import sys
from pathlib import Path

from ..agent.enrolment import NotEnrolled, attached_with, enrolled_in
from ..linux.files import write_json
from ..packets.addresses import announced_addresses
from ..paths import AGENT, ENROLMENT, OWN_PYTHON, STATE
from ..record_format import FORMAT
from . import files
from .command import HostError, do
from .record import own_files
from .release import OWN_UNITS, UNITS_DIR

TOOLS = ("ip", "nft")


def attach(testbed_id: str, consent: str, address: str, check: bool) -> dict[str, bool]:
    """Mark this host as attached on the terms with the checksum `consent`; raises HostError."""
    if reasons := [*_shortfalls(address), *_other_uses(testbed_id)]:
        raise HostError(f"this host cannot be attached: {'; '.join(reasons)}")
    has_consent = attached_with() == consent
    is_complete = has_consent and OWN_PYTHON.resolve() == Path(sys.executable).resolve()
    if not (is_complete or check):
        ENROLMENT.parent.mkdir(exist_ok=True)
        write_json(ENROLMENT, {"format": FORMAT, "testbed_id": testbed_id, "attached": consent}, durable=True)
        for folder in (STATE, AGENT.parent):
            folder.mkdir(parents=True, exist_ok=True)
        OWN_PYTHON.unlink(missing_ok=True)
        OWN_PYTHON.symlink_to(sys.executable)
    return {"changed": not is_complete, "enrolled": has_consent}


def detach(testbed_id: str, check: bool) -> None:
    """Revert all faults, and remove the testbed's own files; raises HostError."""
    if reasons := _other_uses(testbed_id):
        raise HostError(f"this host cannot be detached: {reasons[0]}")
    if check:
        return
    if AGENT.exists():
        do(sys.executable, str(AGENT), "heal")
        AGENT.rename(AGENT.with_name(f".removed-{os.getpid()}"))  # half an agent could not heal again
    for path in [*UNITS_DIR.glob(f"*.wants/{OWN_UNITS}"), *UNITS_DIR.glob(OWN_UNITS)]:
        path.unlink()
    do("systemctl", "daemon-reload")
    for path in (STATE, *own_files()):
        if path not in (ENROLMENT, ENROLMENT.parent):
            files.remove(path)
    files.remove(ENROLMENT.parent)


def _shortfalls(address: str) -> list[str]:
    reasons = [f"the command {tool} is missing" for tool in TOOLS if not shutil.which(tool)]
    if not Path("/run/systemd/system").is_dir():
        reasons.append("its PID 1 is not systemd")
    if os.geteuid() != 0:
        reasons.append("the login is not root and cannot become root")
    own = [str(interface.ip) for interface in announced_addresses()]
    if address not in own:
        reasons.append(f"address: given {address}; allowed: one of its own, {', '.join(own)}")
    return reasons


def _other_uses(testbed_id: str) -> list[str]:
    """Return what any testbed already does on this host, whose files a detach would remove."""
    if not ENROLMENT.exists():
        return [f"{STATE} has files of another testbed"] if any(STATE.glob("*")) else []
    try:
        owner = enrolled_in()
    except NotEnrolled as error:
        return [str(error)]
    if owner == testbed_id and attached_with():
        return []
    return [f"it is enrolled in the testbed {owner!r}; release it there first"]
