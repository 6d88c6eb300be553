# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run one scenario after the other over the same sessions, from compiling to the verdict."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Mapping, Sequence
from contextlib import nullcontext
from dataclasses import replace
from pathlib import Path
from typing import Any

from ..engine.life import carry_out
from ..engine.run import Run
from ..engine.user import Output, User
from ..inputs.exit_status import ExitStatus
from ..inputs.validation import InputError
from ..plan.importing import Importing
from ..suites.engine_process import Runner
from . import main_process
from .compiling import create_run
from .conclude import conclude_run
from .connections import connected
from .site_values import hide_secrets

WAITS_FOR_ROLES = 256
"""Instead of an exit status: the run goes on in playbooks/carry_out.yml."""


@contextlib.contextmanager
def engine_runner(
    action: Any,
    task_vars: Mapping[str, Any],
    names: Sequence[str],
    how: Importing,
    runs_dir: Path | None,
    output: Output,
) -> Iterator[Runner]:
    """Yield a function that takes a scenario and its overrides. Without `runs_dir`, it shows the plan."""
    user = User(output, main_process.interrupted, quiet=main_process.is_quiet())

    def run(job: tuple[str, dict[str, int]]) -> int:
        scenario, overrides = job
        try:
            own = replace(how, overrides={**how.overrides, **overrides})
            folder = create_run(scenario, own, runs_dir, task_vars, output, lambda _names: nullcontext(hosts))
        except InputError as error:
            output.display(str(error))
            return ExitStatus.BAD_INPUT
        if folder is None:
            return ExitStatus.PASS
        if not carry_out(Run(folder), hosts, user):
            return WAITS_FOR_ROLES
        return int(conclude_run(folder, output.display)["testbed_exit"])

    hide_secrets(task_vars)
    with connected(action, task_vars, names) as hosts:
        yield run
