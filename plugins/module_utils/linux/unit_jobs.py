# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Start and stop what systemd does not know by jobs that systemd runs in their order.

A job is a transient unit, so that it outlives the agent, and waits at a boot for the unit that it needs.
"""

from __future__ import annotations

import subprocess
import time
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

TRANSIENT_UNITS = Path("/run/systemd/transient")
JOB_PREFIX = "foundation-testbed-container-"
JOB_S = 120
AT_BOOT = ("always", "unless-stopped")
"""The policies under which Docker starts a container at every boot. For Podman, see `policies_started_by`."""


class Starter(NamedTuple):
    """The state of the system unit that starts a hosted one, such as Docker's."""

    is_up: bool
    is_starting: bool
    policies: tuple[str, ...] = AT_BOOT
    """Those under which it starts a container at every boot."""


def next_verb(key: str) -> str:
    """Return the verb of the first unfinished job with a key; empty if there is none."""
    return next(map(_verb_of, _jobs(key)), "")


def run(
    key: str, verb: str, command: Sequence[str], after: str, waits: bool, settings: Sequence[str] = ()
) -> subprocess.CompletedProcess[str]:
    """Run a command after the earlier jobs with its key; the caller checks the exit status."""
    earlier = _jobs(key)
    if earlier and _verb_of(earlier[-1]) == verb and not waits:
        return subprocess.CompletedProcess(verb, 0, "", "")
    common = ["Type=oneshot", f"TimeoutStartSec={JOB_S}", f"After={' '.join([after, *earlier])}"]
    words = [
        "systemd-run",
        "--quiet",
        "--collect",
        *([] if waits else ["--no-block"]),
        f"--unit={JOB_PREFIX}{key}-{time.monotonic_ns():020}-{verb}",
        *(f"--property={setting}" for setting in (*common, *settings)),
        *command,
    ]
    return subprocess.run(words, capture_output=True, text=True, check=False, timeout=2 * JOB_S)


def _jobs(key: str) -> list[str]:
    """Return the units of the unfinished jobs with a key, in their order."""
    return sorted(path.name for path in TRANSIENT_UNITS.glob(f"{JOB_PREFIX}{key}-*.service"))


def _verb_of(job: str) -> str:
    return job.removesuffix(".service").rpartition("-")[2]
