# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Why a unit, a port or a link is missing after all hosts have booted. Pure."""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Collection, Iterable, Iterator

from . import places
from .diagnosis import Diagnosis
from .down_unit import REFUSAL, DownUnit
from .remedies import container_policy, enabling, packages, run_folder, supervised

BOOT_REMEDIES = (supervised, container_policy, enabling, run_folder)
"""A start limit or a restart policy only follows from a start that fails, and lifting it would not help."""
HAS_FAILED = ": Failed with result "
_NAME = r"[a-z0-9-]+(?:\.[a-z0-9-]+)*\.[a-z]{2,20}"
_HOST = re.compile(
    rf"(?i)(?:://|host=|host:? |lookup |resolve |connect to |upstream )['\"]?({_NAME})(?![\w-])"
    r"|(?<![\w./-])(\d{1,3}(?:\.\d{1,3}){3})(?![\w-]|\.\w)"
)


def diagnose_boot(down: DownUnit, words: str) -> Diagnosis:
    """Explain a unit that is down after a boot, or lacks something; `words` are a clause on that."""
    for remedy in BOOT_REMEDIES if not down.is_managed else ():
        diagnosis: Diagnosis | None = remedy.diagnose(down)
        if diagnosis:
            return packages.review(diagnosis, down)
    return Diagnosis(
        title=f"{down.name} does not come back after a boot",
        cause=f"{down.name} after a boot",
        why=[f"After all hosts have booted at once, {down.scene.shortened(words)}."],
        log=down.first_error,
        where=places.of_failure(down.scene, down.node, down.unit),
    )


def has_failed_to_start(down: DownUnit) -> bool:
    """Return whether systemd or supervisor has seen the unit fail, and not merely be too slow."""
    if down.facts.program:
        return down.facts.program.state == "FATAL"
    return any(HAS_FAILED in line.text and "timeout" not in line.text for line in down.lines)


def refused_host(down: DownUnit, inside: Collection[str]) -> str:
    """Return a host outside the twin that the unit could not reach; `inside` has the twin's own names."""
    return outside_host((line.text for line in down.lines), inside)


def outside_host(lines: Iterable[str], inside: Collection[str]) -> str:
    """Return the first host outside the twin that some lines of a log call unreachable."""
    for line in lines:
        if REFUSAL.search(line):
            for host in _hosts_in(line):
                if host not in inside:
                    return host
    return ""


def _hosts_in(text: str) -> Iterator[str]:
    for name, address in _HOST.findall(text):
        if name:
            yield name.lower()
        elif _may_be_elsewhere(address):
            yield address


def _may_be_elsewhere(text: str) -> bool:
    try:
        address = ipaddress.ip_address(text)
    except ValueError:
        return False
    return not (address.is_loopback or address.is_unspecified)
