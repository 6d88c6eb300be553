# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Map the activities of a Chaos Toolkit experiment to faults.

An activity is mapped only to a fault with the same effect on the same nodes. All others raise `Unmapped`.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any
from urllib.parse import urlsplit

from ...module_utils.quantities import as_number
from .commands import commanded
from .functions import called
from .shell import command_of
from .words import Activity, Surroundings, Unmapped


def activity(provider: Mapping[str, Any], around: Surroundings) -> Activity:
    """Return the start or end of a fault for an action, or None if it needs neither; raises Unmapped."""
    kind = provider.get("type")
    if kind == "python":
        return called(provider, around)
    if kind == "process":
        return commanded(provider, around)
    raise Unmapped("provider.type", f"an action of type {kind!r} has no counterpart")


def function_of(provider: Mapping[str, Any]) -> str:
    """Return the function or program of an activity, without its arguments, which may be secret."""
    if provider.get("type") == "python":
        return f"{provider.get('module')}.{provider.get('func')}"
    try:
        return command_of(provider)[1]
    except Unmapped:
        return str(provider.get("path") or "")


def healthy_probe(provider: Mapping[str, Any], tolerance: object, around: Surroundings) -> None:
    """Accept a probe of the system's health, which every run checks; raises Unmapped for any other."""
    kind = provider.get("type")
    if kind == "http":
        try:
            host = urlsplit(str(provider.get("url"))).hostname
            if host not in around.floating_addresses:
                around.node(host, "provider.url")
        except ValueError:
            raise Unmapped("provider.url", "not a URL") from None
        if str(provider.get("method", "GET")).upper() not in ("GET", "HEAD"):
            raise Unmapped("provider.method", f"{provider['method']!r} is not GET or HEAD")
        if as_number(tolerance) not in (None, 200):
            raise Unmapped("tolerance", f"{tolerance!r} is not the status 200, or none")
        return
    if kind != "python" or function_of(provider) not in HEALTHY:
        raise Unmapped(
            "provider.func" if kind == "python" else "provider.type", "this probe has no counterpart"
        )
    if tolerance not in (None, True):
        raise Unmapped("tolerance", f"{tolerance!r} is not true")


HEALTHY = (
    "chaosk8s.probes.all_microservices_healthy",
    "chaosk8s.probes.microservice_available_and_healthy",
    "chaosk8s.deployment.probes.deployment_available_and_healthy",
    "chaosk8s.statefulset.probes.statefulset_fully_available",
)
