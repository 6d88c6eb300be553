# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What was deployed on this node, and how that differs from what a run needs."""

from __future__ import annotations

import contextlib
from pathlib import Path
from typing import Any, Optional

from ..linux.files import read_json, write_json
from ..paths import CHECKSUM, CORE_CHECKSUM, DEPLOYED, DEPLOYMENT, ROLE_VARIABLES

Deployment = dict[str, Any]
"""Checksums of the `agent`, its `core`, the `node`'s settings and its `roles`; and a scenario's `options`."""
UNFINISHED = "unfinished "


def present() -> Deployment:
    """Return this node's deployment. Only the testbed's own playbooks record `node` and `roles`."""
    record = _read(DEPLOYMENT)
    return {
        "agent": _text(CHECKSUM),
        "core": _text(CORE_CHECKSUM),
        "node": record.get("node"),
        "roles": record.get("roles", {}),
        "options": _read(ROLE_VARIABLES),
        "deployed_with": _text(DEPLOYED),
    }


def outdated(here: Deployment, wanted: Deployment) -> dict[str, Any]:
    """Return what a run must update first: the `agent`, some `roles`, or `everything`, which it cannot."""
    agent = here["agent"] != wanted["agent"]
    roles = {
        name for name, checksum in wanted["roles"].items() if here["roles"].get(name, checksum) != checksum
    }
    if here["core"] != wanted["core"] or (settings_differ(here, wanted) and (agent or roles)):
        return {"everything": True}
    # Nothing says how to deploy a role that another playbook has deployed. Its files are part of the agent.
    if set(wanted["roles"]) - set(here["roles"]) and (
        agent or here["deployed_with"] not in ("", here["agent"])
    ):
        return {"everything": True}
    if here["options"] != wanted["options"]:
        roles |= set(wanted["roles"]) if here["options"] else {wanted["system"]}
    return {"agent": agent, "roles": sorted(roles)} if agent or roles else {}


def settings_differ(here: Deployment, wanted: Deployment) -> bool:
    """Whether the node was provisioned with other packages, limits or links than the inventory has now."""
    return here["node"] not in (None, wanted["node"])


def record_node(checksum: Optional[str]) -> None:
    """Record the settings that the node was provisioned with."""
    _update("node", checksum)


def record_up(checksum: Optional[str]) -> None:
    """Record the checksum of a finished `testbed up`: of its inputs, and of the node that it left."""
    _update("up", checksum)


def last_up() -> Optional[str]:
    """Return the checksum of the last `testbed up`; None if roles were deployed since."""
    return _read(DEPLOYMENT).get("up")


def start(roles: dict[str, str]) -> list[str]:
    """Record that roles are being deployed, so that a run deploys them again if that fails.

    Returns the roles that were already deployed with these checksums.
    """
    before = present()["roles"]
    record_up(None)
    _update("roles", before | {name: UNFINISHED + checksum for name, checksum in roles.items()})
    return [name for name, checksum in roles.items() if before.get(name) == checksum]


def finish(systems: list[str], options: dict[str, Any]) -> None:
    """Record that the roles of these systems are deployed, with the options of a scenario or none."""
    roles = present()["roles"]
    if options:
        write_json(ROLE_VARIABLES, options, durable=True)
    else:
        ROLE_VARIABLES.unlink(missing_ok=True)
    DEPLOYED.unlink(missing_ok=True)
    _update(
        "roles", roles | {name: roles[name].removeprefix(UNFINISHED) for name in systems if name in roles}
    )


def _update(key: str, value: Any) -> None:
    write_json(DEPLOYMENT, {**_read(DEPLOYMENT), "format": 1, key: value}, durable=True)


def _read(path: Path) -> dict[str, Any]:
    with contextlib.suppress(ValueError):  # it may be empty after a power cut
        return dict(read_json(path) or {})
    return {}


def _text(path: Path) -> str:
    return path.read_text(encoding="utf-8") if path.exists() else ""
