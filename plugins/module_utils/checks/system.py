# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Query this node's member of a system: its health, leadership, revision and version."""

from __future__ import annotations

import contextlib
import importlib
from typing import Any, Optional

from ..load.client_settings import own_server
from ..load.client_variables import with_secrets, without_values
from ..oci import health
from ..oci.installed import spec_of
from . import tiers
from .no_client import stopped_unit


def client_module(system: str) -> Any:
    """Return the adapter of a system, `roles/<system>/files/client.py`."""
    return importlib.import_module(f"ansible_collections.foundation.testbed.roles.{system}.files.client")


def is_only_units(system: str) -> bool:
    """Return whether a system's status depends only on its units, and so runs no code of the user's."""
    try:
        return hasattr(client_module(system), "testbed_stands_in") and not spec_of(system)
    except Exception:
        return False


def status(system: str, short: bool = False) -> dict[str, Any]:
    """Return the status of this node's member: `{healthy, leader, revision, error}`; never raises.

    A `short` one may lack all states but `leader`.
    """
    try:
        spec = spec_of(system)
        tier_part = tiers.own_part(system)
        own = spec or tier_part
        answer = _ask(system, short) if not own or own["serves"] else {"healthy": True, "error": None}
        if trouble := (spec and health.trouble(spec)) or (tier_part and stopped_unit(tier_part["units"])):
            answer = {**answer, "healthy": False, "error": trouble}
        return _without_secrets(answer)
    except Exception as error:
        return {
            "healthy": False,
            "leader": False,
            "revision": None,
            "error": without_values(f"{type(error).__name__}: {error}"),
        }


def stopped_units(system: str) -> list[str]:
    """Return the units that `status` demands, and that do not run; never raises."""
    try:
        tier_part = tiers.own_part(system)
        units = tier_part["units"] if tier_part else client_module(system).testbed_units
        return [unit for unit in units if stopped_unit([unit])]
    except Exception:  # the system has a client of its own, or its status says what is wrong
        return []


def _ask(system: str, short: bool) -> Any:
    adapter = client_module(system)
    return adapter.short_status() if short and hasattr(adapter, "short_status") else adapter.status()


def _without_secrets(answer: Any) -> dict[str, Any]:
    return {
        key: without_values(str(each)) if key == "error" and each else each
        for key, each in dict(answer).items()
    }


def warm_up(system: str, endpoints: Optional[dict[str, str]] = None, options: Any = None) -> None:
    """Import an adapter, and start the programs of a ready-made one ahead of their use; never raises."""
    with contextlib.suppress(Exception):
        client_module(system).testbed_warm_up(endpoints or own_server(system), with_secrets(options or {}))


def prepare(system: str) -> None:
    """Import a system's adapter, so that the first query is as fast as the others; never raises."""
    with contextlib.suppress(Exception):
        client_module(system)


def leader_status(system: str) -> dict[str, Any]:
    """Return a status with at least `leader`, by the adapter's quick query if it has one; never raises."""
    try:
        return _without_secrets(client_module(system).leader_status())
    except Exception:  # the full status says what is wrong
        return status(system)


def version(system: str) -> str:
    """Return the version of this node's member, or why it is unknown, and its image; never raises."""
    if not (spec := spec_of(system)):
        tier_part = tiers.own_part(system)
        return _reported_version(system) if not tier_part or tier_part["serves"] else "unknown"
    reported = _reported_version(system) if spec["serves"] else "unknown"
    return str(spec["image"]) if reported.startswith("unknown") else f"{reported} ({spec['image']})"


def _reported_version(system: str) -> str:
    try:
        return str(client_module(system).version())
    except Exception as error:
        return without_values(f"unknown ({type(error).__name__}: {error})")
