# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The configuration and the versions of a run, as pairs of a name and a text."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ...module_utils.words import duration
from ..inputs.secrets import without_secrets
from ..plan.fault_words import detail, on_state
from ..records.plan import Plan, PlannedHost
from ..records.plan_faults import PlannedFault
from ..records.plan_load import PlannedLoad
from ..records.results import MachineLoad
from .timeline import abort_words, command_words, load_words, scale_words, timeout_words
from .words import amount, plainly, settings_words

Entry = Mapping[str, Any]
Pair = tuple[str, str]


def configuration(plan: Plan, run: Entry) -> list[Pair]:
    """Return the plan and the settings of the clients in words."""
    # Runs of earlier releases recorded only the options.
    settings = run.get("client_settings") or {
        client.name: without_secrets(client.options) for part in plan.load for client in part.clients
    }
    pairs = [
        ("Duration", duration(plan.duration_s) + scale_words(plan)),
        ("Seed", str(plan.seed)),
        ("Nodes", _hosts(plan.nodes)),
        ("Observers", _hosts(plan.observers)),
        ("Options", ", ".join(plainly(plan.scenario.options))),
        *((f"Load {part.workload}", _load(part, hosts)) for part, hosts in plan.workloads()),
        ("Client settings", "; ".join(settings_words(settings))),
        *((f"Fault {fault.id}", fault_text(fault)) for fault in plan.faults),
        ("Steady state", "; ".join(state.words for state in plan.steady_state)),
        ("Aborted when", "; ".join(map(abort_words, plan.abort_conditions))),
    ]
    return [(name, text) for name, text in pairs if text]


def versions(run: Entry) -> list[Pair]:
    """Return the provider, the versions and the clocks of a run."""
    pairs = [("Provider", str(run.get("provider") or ""))]
    for name, version in (run.get("versions") or {}).items():
        pairs.append((str(name).capitalize(), _version(version)))
    offsets, errors = run.get("clock_offset_ms") or {}, run.get("clock_error_ms") or {}
    clocks = [
        f"{node} {amount(value, 'ms')} ± {amount(errors.get(node), 'ms')}" for node, value in offsets.items()
    ]
    pairs.append(("Clock offsets", ", ".join(clocks)))
    return [(name, text) for name, text in pairs if text]


def machine_pairs(load: MachineLoad | None) -> list[Pair]:
    """Return who used the machine's processors during the load, if that was recorded."""
    if load is None:
        return []
    shares = f"lab {load.lab:.0%}, other processes {load.outside:.0%}, steal {load.steal:.0%}"
    pairs = [("CPU time", f"{shares}, idle {load.idle:.0%}")]
    if load.waited is not None:
        pairs.append(("Kept waiting by others", f"{load.waited:.0%} of the time, on the worst node"))
    return pairs


def fault_text(fault: PlannedFault) -> str:
    """Describe one fault of the plan: its times, the system states it depends on, its type and its nodes."""
    return f"{duration(fault.start_s)} to {duration(fault.end_s)}{on_state(fault)}, {detail(fault)}"


def _version(version: Any) -> str:
    """Return one version, or the version of each node; it is given only once if all nodes agree."""
    if not isinstance(version, Mapping):
        return str(version)
    texts = {str(node): _one(version[node]) for node in version}
    if len(set(texts.values())) == 1:
        return f"{next(iter(texts.values()))} on {', '.join(texts)}"
    return ", ".join(f"{node} {text}" for node, text in texts.items())


def _one(version: Any) -> str:
    return ", ".join(plainly(version)) if isinstance(version, Mapping) else str(version)


def _hosts(hosts: Iterable[PlannedHost]) -> str:
    return ", ".join(f"{host.name} {host.address}" for host in hosts)


def _load(part: PlannedLoad, hosts: Sequence[str]) -> str:
    if part.command is not None:
        return command_words(part, hosts)
    mix = ", ".join(f"{name} {share / sum(part.mix.values()):.0%}" for name, share in part.mix.items())
    what = f"{part.locustfile.module}.py" if part.locustfile else f"{mix}; {part.keys} keys at once"
    clients = ", ".join(client.name for client in part.clients)
    return f"{load_words(part)} from {', '.join(hosts)}; {what}; {timeout_words(part)}; clients {clients}"
