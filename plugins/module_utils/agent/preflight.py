# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check that a node is ready for a run."""

from __future__ import annotations

import shutil
import time
from pathlib import Path
from typing import Any

from ..checks import system
from ..fault import fault_class
from ..linux.dpkg import STATUS, installed_packages, package_name
from ..load.client_variables import without_values
from ..management import cuts_management, ssh_connection
from ..oci.installed import spec_of
from ..oci.last_output import last_output
from ..paths import STATE, run_of_unit
from ..words import listed
from . import heal, lock
from .enrolment import IS_ATTACHED, attached_with

MINIMUM_FREE_BYTES = 64 * 2**20


def preflight(
    systems: list[str], faults: list[dict[str, Any]], patience_s: float, with_traces: bool = True
) -> dict[str, Any]:
    """Return the reasons not to run on this node, and the health and versions of its systems.

    `faults` are the plan's faults on this node: `{"id", "type", "node"}`. A system may take `patience_s`
    to become healthy. Without `with_traces`, only the undo journal is searched for leftovers, and the
    health is short.
    """
    health = {name: _healthy_soon(name, patience_s, short=not with_traces) for name in systems}
    return {
        "blockers": [*_lock(), *_leftovers(with_traces), *_disk()],
        "incapable": [
            f"{fault['id']} ({fault['type']}): {reason}"
            for fault in faults
            for reason in objections(fault["type"], fault["node"])
        ],
        "unhealthy": [
            _unhealthy_words(name, answer) for name, answer in health.items() if not answer["healthy"]
        ],
        "health": health,
        "versions": {name: system.version(name) for name in systems},
    }


def missing_consent(wanted: str) -> str:
    """Return why a run on the `wanted` terms must not start here; only attached hosts have any terms."""
    if wanted == attached_with():
        return ""
    if not wanted:
        return "this host is attached, so it takes faults only from the cluster.yml that has attached it"
    return "the hosts, the faults or the load differ from those that were agreed to; run `testbed up`"


def missing_for_load(packages: list[str]) -> list[str]:
    """Return why this node cannot generate load: it may have been kept from a release without the client."""
    if not packages or not Path("/", STATUS).exists():  # without dpkg, a load names what it lacks
        return []
    installed = installed_packages(Path("/", STATUS).read_text(encoding="utf-8"))
    missing = [package for package in packages if package_name(package) not in installed]
    remedy = "use `generators: observers`, or `testbed down && testbed up`, which erases the lab's data"
    return [f"it cannot generate load without {listed(missing)}; {remedy}"] if missing else []


def objections(kind: str, program: dict[str, Any]) -> list[str]:
    """Return why this node cannot apply a fault, or must not because it would cut off the controller."""
    fault = fault_class(kind)
    if attached_with() and fault.corrupts_data(program):
        return [IS_ATTACHED]
    return [*cuts_management(fault.cuts_off(program), ssh_connection()), *fault.capable(program)]


def _healthy_soon(name: str, patience_s: float, short: bool) -> dict[str, Any]:
    deadline, pause_s = time.monotonic() + patience_s, 0.05
    while not (answer := system.status(name, short))["healthy"] and time.monotonic() < deadline:
        time.sleep(pause_s := min(1.5 * pause_s, 0.25))
    return answer


def _unhealthy_words(name: str, answer: dict[str, Any]) -> str:
    """Return why a system is not healthy, with the last output of its container if it has one."""
    words = f"{name}: {answer['error'] or 'it reports that it is not healthy'}"
    spec = spec_of(name)
    output = last_output(spec) if spec else ""
    return f"{words}. {without_values(output)}" if output else words


def _lock() -> list[str]:
    try:
        lock.require_unlocked()
    except lock.Locked as error:
        return [str(error)]
    return []


def _leftovers(with_traces: bool) -> list[str]:
    left = heal.to_heal(with_traces=with_traces)
    if left["stopped"]:
        return [heal.busy_with(run_of_unit(unit)) for unit in left["stopped"]]
    return [f"the fault {fault} was not reverted; run `testbed heal` first" for fault in left["reverted"]] + [
        f"{trace} is left over from an earlier fault; run `testbed heal` first" for trace in left["swept"]
    ]


def _disk() -> list[str]:
    free = shutil.disk_usage(STATE).free
    if free >= MINIMUM_FREE_BYTES:
        return []
    return [f"only {free // 2**20} MiB are free in {STATE}; records need {MINIMUM_FREE_BYTES // 2**20} MiB"]
