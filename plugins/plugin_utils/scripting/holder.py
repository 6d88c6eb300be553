# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Hold the faults of one `Lab`: start, prove and revert them."""

from __future__ import annotations

import secrets
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Any

from ...module_utils.cluster_view import ClusterView
from ...module_utils.fault import fault_class
from ...module_utils.lab.command import LabError
from ...module_utils.waiting import wait_until
from ..ansible_adapter.power_client import power_client
from ..engine.hosts import Host
from ..inputs.printable import printable
from ..judge.fault_proof import GAP_S
from ..records.ledger_entry import Entry
from .parts import Part, ProviderPart, ask, records_in
from .planning import Planned, parse_time, plan_fault
from .proof import evidence_in, missing_proof, why_ended
from .short_forms import NEED_LOAD

# Seconds for a fault to take effect, and between two looks at its ledger.
EFFECT_S, LOOK_S = 45.0, 0.2


class NotProved(LabError):
    """The evidence does not show that a fault was in effect."""


def on_each[Item](
    items: Mapping[str, Item], step: Callable[[Item], Any], failure: str, raises: type[LabError] = LabError
) -> dict[str, Any]:
    """Take a step on all nodes at once; if any of them fails, raise one error after all have ended."""
    with ThreadPoolExecutor(len(items) or 1) as pool:
        steps = {node: pool.submit(step, item) for node, item in items.items()}
    errors = [f"{node}: {printable(error)}" for node, each in steps.items() if (error := each.exception())]
    if errors:
        raise raises(f"{failure}: {'; '.join(errors)}")
    return {node: each.result() for node, each in steps.items()}


def _await_proof(part: Part, missing: Callable[[list[Entry]], str], timeout_s: float) -> dict[str, Any]:
    """Return the last evidence as soon as nothing is missing from the ledger; raises LabError."""
    entries: list[Entry] = []

    def is_decided() -> bool:
        entries[:] = part.read_ledger()
        return bool(why_ended(entries)) or not missing(entries)

    wait_until(is_decided, timeout_s * part.patience, LOOK_S)
    if problem := why_ended(entries) or missing(entries):
        raise LabError(problem)
    return next(reversed(evidence_in(entries)), {})


def _await_effect(part: Part) -> dict[str, Any]:
    return _await_proof(part, lambda entries: missing_proof(entries, part.program), EFFECT_S)


def _prove_until_now(part: Part) -> dict[str, Any]:
    """Wait for one more piece of evidence, so that the proof covers all that the test has done."""
    before = len(evidence_in(part.read_ledger()))

    def missing(entries: list[Entry]) -> str:
        is_new = len(evidence_in(entries)) > before
        return missing_proof(entries, part.program) if is_new else "its evidence has stopped"

    return _await_proof(part, missing, GAP_S)


class Holder:
    """The steps of a `Lab`; they raise InputError or LabError. It never ends faults or runs of others."""

    def __init__(self, cluster: ClusterView, hosts: Mapping[str, Host], task_vars: Mapping[str, Any]) -> None:
        self._cluster, self._hosts, self._variables = cluster, hosts, task_vars
        self._active: dict[str, tuple[Planned, dict[str, Part]]] = {}
        self._is_disturbed = False

    def describe(self) -> dict[str, Any]:
        """Return the address of each node, and the inventory's path."""
        return {"nodes": self._cluster.nodes, "inventory": self._variables["ansible_inventory_sources"][0]}

    def start(
        self, kind: str, names: Sequence[str], lease: str, parameters: Mapping[str, Any]
    ) -> dict[str, Any]:
        """Start a fault on all of its nodes or on none; returns its name and its evidence."""
        down = {node for planned, _parts in self._active.values() for node in planned.down}
        planned = plan_fault(kind, names, lease, parameters, self._cluster, down)
        name, make = (
            f"python-{secrets.token_hex(4)}",
            Part if fault_class(planned.kind).on_node else ProviderPart,
        )
        if strangers := set(planned.programs) - set(self._hosts):
            raise LabError(
                f"{min(strangers)}: testbed_id: is required but missing (docs/reference/faults.md)"
            )
        parts = {node: make(name, planned, self._hosts[node], self._variables) for node in planned.programs}
        if not self._active:
            on_each(self._hosts, self._require_no_fault, f"{kind} is refused")
        on_each(parts, make.check, f"{kind} is refused")
        self._active[name], self._is_disturbed = (planned, parts), True
        try:
            on_each(parts, make.start, f"{kind} did not start")
            awaited = {} if planned.kind in NEED_LOAD else parts
            return {
                "name": name,
                "evidence": on_each(awaited, _await_effect, f"{kind} is not proved", NotProved),
            }
        except LabError:
            self._revert(name)
            raise

    def _require_no_fault(self, host: Host) -> None:
        """Refuse to add to the faults of others, which `max_down` would not count."""
        outside = power_client(host.settings.testbed_id, self._variables).ask("faults", node=host.name)
        for fault in outside["faults"] or records_in(ask(host, "fault_info"), "faults"):
            raise LabError(
                f"another {fault.get('type')} fault is active; wait for its end, or run `testbed heal`"
            )

    def end(self, name: str) -> dict[str, Any]:
        """Prove and revert a fault, unless it has ended; returns its last evidence."""
        if name not in self._active:
            return {}
        planned, parts = self._active[name]
        try:
            return on_each(parts, _prove_until_now, f"the {planned.kind} fault is not proved", NotProved)
        finally:
            self._revert(name)

    def _revert(self, name: str) -> None:
        """Revert a fault. If that fails, it stays active, so that the next heal tries again."""
        planned, parts = self._active[name]
        on_each(parts, lambda part: part.revert(), f"the {planned.kind} fault is not reverted")
        del self._active[name]

    def heal(self, timeout: str) -> None:
        """End all faults, newest first, and wait until the systems are healthy. An error skips no step."""
        timeout_s = parse_time("timeout", timeout)
        steps: list[Callable[[], object]] = [partial(self.end, name) for name in reversed(self._active)]
        errors = _attempt([*steps, partial(self._await_health, timeout_s)])
        if errors:
            raise type(errors[0])("\n".join(map(str, errors)))

    def _await_health(self, timeout_s: float) -> None:
        def wait(host: Host) -> None:
            for system in host.settings.systems:
                ask(host, "healthy", system=system, timeout_s=timeout_s)

        if self._is_disturbed:
            on_each(self._hosts, wait, "the lab has not recovered")
            self._is_disturbed = False

    def abandon(self) -> None:
        """Revert all faults at once; the lease ends any that cannot be reverted."""
        _attempt([partial(self._revert, name) for name in reversed(self._active)])


def _attempt(steps: Sequence[Callable[[], object]]) -> list[LabError]:
    """Take all steps, and return their errors."""
    errors = []
    for step in steps:
        try:
            step()
        except LabError as error:
            errors.append(error)
    return errors
