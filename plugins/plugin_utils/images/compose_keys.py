# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The keys of a service that change nothing here, and those that cannot work here. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ...module_utils.mistake import Mistake
from ..inputs.validation import word
from .compose_service import Service

IGNORED = (
    "annotations", "attach", "develop", "label_file", "labels", "logging",
    # These share out the resources of one host; here each container has a node of its own.
    "cpu_shares", "mem_reservation", "mem_swappiness", "memswap_limit", "oom_score_adj",
    "deploy.resources.reservations.cpus", "deploy.resources.reservations.memory",
    # Compose itself uses these only in a swarm.
    "deploy.endpoint_mode", "deploy.labels", "deploy.mode", "deploy.placement", "deploy.rollback_config",
    "deploy.update_config", "deploy.restart_policy.delay", "deploy.restart_policy.window",
)  # fmt: skip
AS_IT_IS = {"ipc": ("private", "shareable"), "dns_search": (".", ["."])}
"""Values that ask for what every container gets."""
REASONS = {
    "privileged": "a privileged container could undo the faults of its node",
    "env_file": "give the Compose file itself, or its resolved output",
    **dict.fromkeys(("network_mode", "pid", "ipc", "volumes_from"), "each container has a node of its own"),
    **dict.fromkeys(("devices", "gpus"), "a container gets no devices"),
    **dict.fromkeys(("dns", "dns_search", "dns_opt"), "names come from /etc/hosts, so use extra_hosts"),
}


def used_keys(keys: Mapping[str, Any], above: str = "") -> tuple[dict[str, Any], list[str]]:
    """Return the keys of a service that matter, and the names of those that are set but ignored."""
    used, ignored = dict[str, Any](), list[str]()
    for key, value in keys.items():
        name = f"{above}{key}"
        if value is None or str(key).startswith("x-"):
            continue
        if name in IGNORED or (name, value) == ("network_mode", "bridge"):
            ignored += [name] * (value not in ({}, []))
        elif isinstance(value, dict) and any(each.startswith(f"{name}.") for each in IGNORED):
            used[key], inner = used_keys(value, f"{name}.")
            ignored += inner
        elif above or key in Service.model_fields or not _asks_for_nothing(key, value):
            used[key] = value
    return used, ignored


def _asks_for_nothing(key: str, value: Any) -> bool:
    return value is False or value in ("", [], [""], {}) or value in AS_IT_IS.get(key, ())


def unsupported(services: Mapping[str, Mapping[str, Any]]) -> Iterator[Mistake]:
    """Yield a problem for each key that the testbed can neither apply nor ignore."""
    for name, service in services.items():
        for key in (key for key in service if key not in Service.model_fields):
            allowed = "the keys in docs/reference/images.md" + (f"; {REASONS[key]}" if key in REASONS else "")
            yield Mistake(f"services.{word(name)}.{word(key)}", "is not supported", allowed=allowed)
