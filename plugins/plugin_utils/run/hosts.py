# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Choose the hosts of each play of a run. A play without hosts costs nothing, unlike skipped tasks."""

from __future__ import annotations

from pathlib import Path

from ..inputs.validation import InputError
from ..records import run_folder
from ..records.plan import Plan


def hosts_to(folder: Path, step: str) -> list[str]:
    """Return the hosts that take a step of the run in `folder`; none if there is no readable run."""
    try:
        run_folder.require_known_formats(folder)
        plan, record = Plan.read(folder), run_folder.read(folder)
    except (InputError, OSError, ValueError):
        return []
    ends_early = run_folder.ends_early(record)
    merged = (folder / "ledger.jsonl").exists() and not (folder / "nodes").exists()
    missing = [] if merged or "start_wall_ns" not in record else run_folder.missing_hosts(folder)
    with_progress = [*(observer.name for observer in plan.observers), *(part.host for part in plan.load)]
    configured = plan.members if plan.role_variables else []
    uncollected = [host for host in missing if host not in record.get("declined", [])]
    return {
        "control": ["localhost"],
        "configure": configured,
        "equip": [part.host for part in plan.load if part.locustfile],
        "prepare": plan.hosts,
        "watch": [] if ends_early else list(dict.fromkeys(with_progress)),
        "switch": ["localhost"] if any(fault.power for fault in plan.faults) else [],
        "heal": plan.hosts if ends_early else [],
        "recover": plan.hosts if plan.steady_state and not ends_early else [],
        "collect": uncollected,
        # Ansible would end the playbook, without a verdict, if all hosts of the play were down.
        "restore": [] if set(configured) <= set(uncollected) else configured,
    }[step]
