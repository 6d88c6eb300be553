# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The summary that users read before they agree to enrol their hosts."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..inputs.printable import printable

# Installed on every host in addition to packages. Systems are installed later, by their own deployment.
ON_EVERY_HOST = (
    "/etc/foundation-testbed/enrolment.json: marks this host as part of the testbed",
    "/usr/local/lib/foundation-testbed/agent: the agent, which does nothing until a run is staged",
    "/var/lib/foundation-testbed/: records of runs, and the host's original state (before/)",
    "foundation-testbed-recover.service: reverts faults at boot",
    "foundation-testbed-exporter.service: exports metrics, port 19100",
)
ON_FIRST_OBSERVER = "foundation-testbed-prometheus.service: stores metrics, port 19090"


def enrolment_plan(plans: Mapping[str, Mapping[str, Any]], testbed_id: str) -> str:
    """Return what would be installed on which hosts; empty if there is nothing to do. Pure."""
    changes = {name: plan for name, plan in plans.items() if plan and not plan.get("enrolled")}
    if not changes:
        return ""
    groups: dict[tuple[str, ...], list[str]] = {}
    for name, plan in changes.items():
        groups.setdefault(tuple(map(printable, plan.get("packages") or ())), []).append(name)
    lines = [f"The testbed {testbed_id} will install on {', '.join(changes)}:"]
    for packages, names in groups.items():
        lines += ["", f"  {', '.join(names)}: {len(packages)} Debian packages", *_wrapped(packages)]
    lines += ["", "  on each host:", *(f"    {line}" for line in ON_EVERY_HOST)]
    lines += [f"    {ON_FIRST_OBSERVER} (first observer)"]
    resumed = [name for name, plan in changes.items() if plan.get("resumes")]
    if resumed:
        lines += ["", f"  interrupted earlier, will be completed: {', '.join(resumed)}"]
    return "\n".join(
        [
            *lines,
            "",
            "  No service in these packages is started or enabled; `testbed up` starts the systems.",
            "  `testbed down` restores every host to its current state.",
        ]
    )


def _wrapped(words: tuple[str, ...], width: int = 100) -> list[str]:
    lines: list[str] = []
    for word in words:
        if lines and len(lines[-1]) + len(word) + 2 <= width:
            lines[-1] += f", {word}"
        else:
            lines.append(f"    {word}")
    return [f"{line}," for line in lines[:-1]] + lines[-1:]
