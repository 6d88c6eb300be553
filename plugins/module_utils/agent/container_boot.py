# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Start a node's own container when the node boots, unless Docker would not.

A boot that a run has caused is one in production, where Docker follows the restart policy. Any other boot is
the testbed's own, and stands for `docker compose up`.
"""

from __future__ import annotations

import contextlib

from ..linux import service_units
from ..linux.files import read_json
from ..oci import life
from ..oci.installed import CONFIG, GIVEN_UP, SPEC, UNIT, Spec
from ..paths import RUNS
from .recover import goes_on, read_program


def main() -> int:
    """Prepare the node after a boot or an installation, start its container if due, and return the status."""
    status = life.main("boot")
    spec = read_json(SPEC)
    if not status and spec and CONFIG.exists() and starts_at_boot(spec):
        return service_units.systemctl("start", "--no-block", UNIT).returncode
    return status


def docker_starts(policy: str, has_given_up: bool) -> bool:
    """Return whether Docker starts a container at boot. Pure.

    It treats the end at the shutdown as any other, and one in a power cut as a failure. So `on-failure`
    starts a container unless that has stopped cleanly, or has used up its restarts.
    """
    return policy == "always" or (policy == "on-failure" and not has_given_up)


def starts_at_boot(spec: Spec) -> bool:
    """Return whether the container starts now that its node has booted."""
    return docker_starts(spec["restart"], GIVEN_UP.exists()) or not _is_left_to_itself()


def _is_left_to_itself() -> bool:
    """Return whether a run goes on in which the container must come back without help."""
    for folder in (path.parent for path in RUNS.glob("*/program.json")):
        with contextlib.suppress(OSError, ValueError, KeyError):  # the recovery reports a damaged run
            if goes_on(folder) and read_program(folder).get("restarts_by_itself"):
                return True
    return False
