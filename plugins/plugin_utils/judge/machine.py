# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Who used the machine's processors during the load, and whether that may explain slow answers. Pure."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Sequence
from itertools import pairwise

from ..records.ledger_entry import Entry, number
from ..records.plan import Plan
from ..records.results import MachineLoad

HYPERVISOR = "_hypervisor"
BUSY_SHARE = 0.75
"""A machine is busy if more than this share of its CPU time is in use."""
MAX_OUTSIDE_SHARE = 0.25
"""Where waiting is not measured, a busy machine is starved if others took more than this share of its time.

Steal time of more than this share is enough by itself, as it counts only while the machine has work to do."""
MAX_WAITING_SHARE = 0.25
"""A lab is starved if others kept one of its nodes waiting for more than this share of the time."""
SEVERE_WAITING_SHARE = 0.5
"""From this share of waiting on, twice the time may not make up for it."""


def machine_load(
    plan: Plan, provider: object, readings: Iterable[Entry], playbooks_s: float = 0.0
) -> MachineLoad | None:
    """Return the shares of the lab's machine, or of the bare-metal host with the most steal time.

    Beside containers, `playbooks_s` of CPU time count as the lab's own.
    """
    by_host: defaultdict[str, list[Entry]] = defaultdict(list)
    for reading in readings:
        by_host[str(reading.get("node"))].append(reading)
    hosts = [by_host[name] for name in plan.hosts]
    if provider == "vm":  # a guest's steal time includes the lab's other machines
        return _shares(by_host[HYPERVISOR], [by_host[HYPERVISOR]])
    if provider == "container":  # every host sees the whole machine, and observers have no faults
        return _shares(by_host[plan.observers[0].name], hosts, playbooks_s)
    return max(filter(None, (_shares(own, [own]) for own in hosts)), key=lambda one: one.steal, default=None)


def _shares(
    machine: Sequence[Entry], hosts: Sequence[Sequence[Entry]], playbooks_s: float = 0.0
) -> MachineLoad | None:
    """Return the shares from the readings of a machine and of the lab's hosts; None if any are missing."""
    total_s = _growth(machine, "total_s")
    if not total_s or not all(len(own) > 1 and own[0].get("used_s") is not None for own in hosts):
        return None
    busy_s = _growth(machine, "busy_s")
    lab_s = min(playbooks_s + sum(_growth(own, "used_s") for own in hosts), busy_s)
    parts = {"lab": lab_s, "outside": busy_s - lab_s, "steal": _growth(machine, "steal_s")}
    return MachineLoad(**{name: round(min(seconds / total_s, 1.0), 3) for name, seconds in parts.items()})


def _growth(readings: Sequence[Entry], key: str) -> float:
    """Return by how much a counter grew; it starts from 0 again at a boot."""
    values = [max(number(reading.get(key), 0.0), 0.0) for reading in readings]
    growth = 0.0
    for before, after in pairwise(values):
        has_booted = after < before / 2
        if has_booted:
            growth += after
        else:
            growth += max(after - before, 0.0)
    return growth


def is_busy(load: MachineLoad | None) -> bool:
    """Return whether the machine had little CPU time to spare, whoever used it."""
    return load is not None and (1 - load.idle > BUSY_SHARE or load.steal > MAX_OUTSIDE_SHARE)


def is_starved(load: MachineLoad | None) -> bool:
    """Return whether others may have slowed the lab down, by its waiting or else by what they took."""
    if load is None:
        return False
    if load.waited is not None:
        return load.waited > MAX_WAITING_SHARE
    return is_busy(load) and load.outside + load.steal > MAX_OUTSIDE_SHARE


def cannot_carry(load: MachineLoad) -> bool:
    """Return whether a lab is starved so much that a campaign can decide little."""
    return is_starved(load) if load.waited is None else load.waited >= SEVERE_WAITING_SHARE


def starvation_words(load: MachineLoad) -> str:
    """Return one sentence with the figures by which `is_starved` decides."""
    took = f"took {load.outside:.0%} of the machine's CPU time and its hypervisor {load.steal:.0%}"
    if load.waited is None:
        return f"Other processes {took}; the limit is {MAX_OUTSIDE_SHARE:.0%} together."
    return (
        f"The lab waited for a CPU or the disk {load.waited:.0%} of the time, where the limit is "
        f"{MAX_WAITING_SHARE:.0%}; other processes {took}."
    )


def is_starved_severely(load: MachineLoad) -> bool:
    """Return whether twice the time may not make up for what others took."""
    return load.steal > MAX_OUTSIDE_SHARE or load.outside + load.steal > BUSY_SHARE
