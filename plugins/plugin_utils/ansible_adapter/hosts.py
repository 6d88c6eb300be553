# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Choose the hosts of each play of a run. A play without hosts costs nothing, unlike skipped tasks."""

from __future__ import annotations

from pathlib import Path

from ..engine.collecting import uncollected
from ..engine.run import Run
from ..inputs.validation import InputError
from ..records import run_folder


def hosts_to(folder: Path, step: str) -> list[str]:
    """Return the hosts that take a step of the run in `folder`; none if there is no readable run."""
    run = Run(folder)
    try:
        run_folder.require_known_formats(folder)
        plan, state, missing = run.plan, run.state, uncollected(run)
    except InputError, OSError, ValueError:
        return []
    configured = plan.members if plan.role_variables else []
    return {
        "control": ["localhost"],
        "begin": [] if state.to_deploy else ["localhost"],
        "deploy": list(state.to_deploy),
        "resume": ["localhost"] if state.to_deploy else [],
        "equip": [part.host for part in plan.load if part.locustfile],
        "collect": missing,
        # Ansible would end the playbook, without a verdict, if all hosts of the play were down.
        "restore": [] if set(configured) <= set(missing) else configured,
    }[step]
