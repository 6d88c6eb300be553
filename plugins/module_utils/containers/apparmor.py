# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An empty AppArmor namespace for the hosts of a twin.

This machine's profiles attach by path, also inside a container. A process in another namespace gets none.
"""

from __future__ import annotations

import contextlib
import os
from pathlib import Path

from ..linux.files import text_of

NAMESPACES = Path("/sys/kernel/security/apparmor/policy/namespaces")
SWITCH = Path("/sys/module/apparmor/parameters/enabled")


def _name(testbed_id: str) -> str:
    return f"foundation-testbed-{testbed_id}"


def ensure(testbed_id: str) -> list[str]:
    """Create a lab's namespace, and return the lines by which a shell script enters it.

    There are none on a machine without AppArmor, or inside a container that may not manage it.
    """
    try:
        (NAMESPACES / _name(testbed_id)).mkdir(exist_ok=True)
    except OSError:
        return []
    return [
        f"printf 'changeprofile :{_name(testbed_id)}:unconfined' > /proc/self/attr/apparmor/current || true"
    ]


def missing_namespace_warning(testbed_id: str) -> str:
    """Return a warning if this machine has AppArmor, but a started twin has no namespace; else nothing."""
    is_enabled = text_of(SWITCH).startswith("Y")  # a kernel without AppArmor has no such file
    if not is_enabled or os.path.isdir(NAMESPACES / _name(testbed_id)):  # noqa: PTH112  # never raises
        return ""
    return (
        f"The twin has no AppArmor namespace, as none could be created in {NAMESPACES}. "
        "So this machine's profiles also confine the programs of its hosts. If a server cannot read its "
        "files, unload its profile on this machine: apparmor_parser --remove /etc/apparmor.d/FILE"
    )


def remove(testbed_id: str) -> None:
    """Remove a lab's namespace, if it has one."""
    with contextlib.suppress(OSError):
        (NAMESPACES / _name(testbed_id)).rmdir()
