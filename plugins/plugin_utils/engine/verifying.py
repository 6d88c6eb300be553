# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run the user's tests before the faults and after the recovery, and record each attempt."""

from __future__ import annotations

import time
from collections import deque
from collections.abc import Callable
from typing import Literal

from ...module_utils.linux.cpu_time import machine_cpu
from ...module_utils.linux.files import Lines
from ...module_utils.words import counted
from ..inputs.exit_status import ExitStatus
from ..inputs.known_secrets import known_secrets
from ..inputs.printable import printable
from ..judge.rules.users_tests import objections
from ..records.run_state import Refused
from ..records.verifications import VERIFICATIONS, Attempt, baseline, parse_attempts
from .hosts import Verifier
from .run import Run
from .user import User
from .waiting import interrupted_within, usable_time

PAUSE_S = 1.0
MAX_SHOWN_LINES = 60


def verify_health(run: Run, verifier: Verifier | None, user: User) -> Refused | None:
    """Run the tests before the faults; returns why the run must not start, unless it was interrupted."""
    if verifier is None:
        return Refused(
            reasons=["verify: this kind of run cannot start tests"], status=int(ExitStatus.BAD_INPUT)
        )
    if mistakes := verifier.mistakes(run.plan):
        return Refused(reasons=mistakes, status=int(ExitStatus.BAD_INPUT))
    verify = run.plan.checks.verify

    def is_settled(attempt: Attempt) -> bool:
        return not (attempt.cases("failed") and objections(attempt, verify))  # waiting mends nothing else

    last = _attempt_until(is_settled, "before", run, verifier, user)
    if last and (reasons := objections(last, verify)):
        return Refused(reasons=reasons, status=int(ExitStatus.VERDICT_UNKNOWN))
    return None


def verify_recovery(run: Run, verifier: Verifier, user: User) -> None:
    """Run the tests until they pass as they did before the faults, or their time is up."""
    if before := baseline(parse_attempts(Lines(run.folder / VERIFICATIONS).records(), [])):
        _attempt_until(lambda attempt: attempt.is_as_good_as(before), "after", run, verifier, user)


def _attempt_until(
    is_settled: Callable[[Attempt], bool],
    phase: Literal["before", "after"],
    run: Run,
    verifier: Verifier,
    user: User,
) -> Attempt | None:
    """Return the first attempt that is settled or has begun after `within`; None after an interrupt."""
    verify = run.plan.checks.verify
    began_s = time.monotonic()
    cpu_before = machine_cpu()
    spent_s = 0.0
    while not user.interrupted():
        t_s = round(run.now_s(), 3) if phase == "after" else 0.0
        outputs = {path: deque[str](maxlen=MAX_SHOWN_LINES) for path in verify.paths}
        suites = [
            verifier.run(run.plan, path, user.interrupted, lines.append) for path, lines in outputs.items()
        ]
        if user.interrupted():
            break
        attempt = Attempt(phase=phase, t_s=t_s, suites=suites)
        attempt.is_last = is_settled(attempt) or spent_s >= verify.within_s
        Lines(run.folder / VERIFICATIONS).append(known_secrets().hide_in_data(attempt.model_dump()))
        if attempt.is_last:
            if not run.state.episode:
                _show(attempt, list(outputs.values()), user)
            return attempt
        interrupted_within(PAUSE_S, user.interrupted)
        spent_s = usable_time(time.monotonic() - began_s, cpu_before)
    return None


def _show(attempt: Attempt, outputs: list[deque[str]], user: User) -> None:
    """Show the totals, and the output of what went wrong. That may have secrets, so no log gets it."""
    for suite, lines in zip(attempt.suites, outputs, strict=True):
        if suite.problem or any(case.status == "failed" for case in suite.cases):
            user.output.display("\n".join(printable(line, 500) for line in lines), screen_only=True)
    passed = counted(len(attempt.judges), "test")
    user.output.display(
        f"verify    {attempt.phase} the faults: {passed} passed, {len(attempt.names('failed'))} failed"
    )
