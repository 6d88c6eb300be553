# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The `cluster.yml` and the `system.yml` with which each revision runs, and how they differ. Pure."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterator, Mapping
from typing import Any

from ...module_utils.values import parse_duration
from ..inputs.printable import printable

Data = Mapping[str, Any]
OF_A_REVISION = ("inventories", "playbooks", "arguments", "other_hosts")
"""The keys of `twin` that say how a revision is deployed. The others describe the machines."""
LIMITS = ("longest_outage", "longest_loss", "single_points", "outage", "accepted_failures")
"""The keys of `system.yml` by which the change is judged, also while the base still runs."""
EXCEPTIONS = (
    "accepted_failures", "accepted_differences", "accepted_reach", "left_out", "may_stay_down",
    "no_faults_on", "allowed_crashes", "single_points",
)  # fmt: skip
PROMISES = (
    "load",
    "loads",
    "always",
    "eventually",
    "acknowledged",
    "verify",
    "outage",
    "restarts",
    "rehearse",
)
ACCEPTED = "accepted_changes"


def cluster_of_base(base: Data, change: Data) -> dict[str, Any]:
    """Return the cluster on which the base is deployed: the machines of the change, and the base's hosts."""
    twin = {key: value for key, value in change["twin"].items() if key not in OF_A_REVISION}
    twin |= {key: value for key, value in base["twin"].items() if key in OF_A_REVISION}
    for key in ("downloads", "users", "floating_addresses"):
        twin[key] = list(dict.fromkeys([*change["twin"].get(key, ()), *base["twin"].get(key, ())]))
    return {**change, "twin": twin, "nodes": _all_nodes(base, change, playing=base)}


def cluster_on_old_hosts(base: Data, change: Data) -> dict[str, Any]:
    """Return the cluster of the change, in the lab of the base."""
    machines = {key: cluster_of_base(base, change)["twin"][key] for key in ("users", "floating_addresses")}
    return {
        **change,
        "twin": {**change["twin"], **machines},
        "nodes": _all_nodes(base, change, playing=change),
    }


def _all_nodes(base: Data, change: Data, playing: Data) -> list[dict[str, Any]]:
    """Return the hosts of both revisions. One that the `playing` revision lacks is in none of its groups."""
    nodes = {node["name"]: node for node in (*base["nodes"], *change["nodes"])}
    groups = {node["name"]: node.get("groups", []) for node in playing["nodes"]}
    return [{**node, "groups": groups.get(name, [])} for name, node in nodes.items()]


def with_paths_moved(cluster: Data, old_top: str, new_top: str) -> dict[str, Any]:
    """Return a cluster whose absolute paths into the repository lead into a copy of it."""
    old, new = (json.dumps(f"{top}/")[1:-1] for top in (old_top, new_top))
    own = {key: value for key, value in cluster["twin"].items() if key in OF_A_REVISION}
    return {**cluster, "twin": {**cluster["twin"], **json.loads(json.dumps(own).replace(old, new))}}


def system_for_diff(system: Data) -> dict[str, Any]:
    """Return a system that returns to its deployed disks, and whose redeployment runs its own playbooks."""
    own = {key: value for key, value in system.items() if key not in ("reset", "redeploy")}
    if "redeploy" in own.get("actions", ()):
        own["actions"] = {name: action for name, action in own["actions"].items() if name != "redeploy"}
    return own


def with_limits_of(change: Data, base: Data) -> dict[str, Any]:
    """Return the system of the base with the limits of the change."""
    own = {key: value for key, value in base.items() if key not in LIMITS}
    own |= {key: change[key] for key in LIMITS if key in change}
    if "single_points" in base:  # they name the base's tiers
        tiers = base["single_points"]
        own["single_points"] = {
            tier: change.get("single_points", {}).get(tier, tiers[tier]) for tier in tiers
        }
    else:
        own.pop("single_points", None)
    return own


def with_proposals(change: Data, written: Data, filled: Data) -> dict[str, Any]:
    """Return the system of the change with what `up` has `filled` into the base's, as that was `written`."""
    proposed = {key: value for key, value in filled.items() if value != written.get(key)}
    return {**change, **{key: value for key, value in proposed.items() if not change.get(key)}}


def new_acceptances(base: Data, change: Data) -> dict[str, str]:
    """Return the differences that the change accepts. An entry that the base has was meant for another."""
    earlier = base.get(ACCEPTED) or {}
    entries = (change.get(ACCEPTED) or {}).items()
    return {" ".join(str(key).split()): str(reason) for key, reason in entries if earlier.get(key) != reason}


def loosened(base: Data, change: Data) -> Iterator[str]:
    """Yield each way in which the change promises less than the base, or something else."""
    for key in ("longest_outage", "longest_loss"):
        if _is_longer(change.get(key), base.get(key)):
            yield printable(f"{key}: {base.get(key, 'none')} → {change.get(key, 'none')}")
    for key in EXCEPTIONS:
        before = _entries(base.get(key))
        for name, value in _entries(change.get(key)).items():
            is_raised = key == "single_points" and _is_longer(value, before.get(name))
            if name not in before or is_raised:
                yield printable(f"{key} has {name}" + (f": {value}" if value else ""), 200)
    for key in PROMISES:
        before = _entries(base.get(key))
        now = _entries(change.get(key))
        if key in base and (key not in change or any(now.get(name, ()) != before[name] for name in before)):
            yield f"{key} {'has changed' if key in change else 'is gone'}"
        elif key in ("outage", "restarts", "rehearse") and now != before:  # these replace strict defaults
            yield f"{key} has changed"


def _entries(value: Any) -> dict[str, Any]:
    if isinstance(value, dict):
        return value
    items = value if isinstance(value, list) else [] if value is None else [value]
    return {item if isinstance(item, str) else json.dumps(item, default=str): "" for item in items}


def _is_longer(limit: Any, before: Any) -> bool:
    if limit is None or before is None:
        return limit is not before
    with contextlib.suppress(ValueError):
        return parse_duration(limit) > parse_duration(before)
    return True
