# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Turn the end of pytest or of a playbook into the results of a suite. Pure."""

from __future__ import annotations

from pydantic import ValidationError

from ..inputs.secrets import text_without_secrets
from ..records.verifications import Case, Status, Suite
from ..users_ansible.outcome import PlaybookOutcome, TaskResult

TIMED_OUT = "it has not ended within verify.timeout"
ALL_PASSED = 0
SOME_FAILED = 1
NONE_FOUND = 5
PYTEST_ERRORS = {
    2: "pytest could not collect or finish the tests",
    4: "pytest refuses its arguments or settings",
}
# A playbook that has only run these has verified nothing.
IDLE_ACTIONS = (
    "gather_facts", "setup", "debug", "set_fact", "meta", "include", "include_tasks", "include_role",
    "include_vars",
)  # fmt: skip


def suite_of_pytest(path: str, exit_status: int, events: str) -> Suite:
    """Return what `pytest_events` has recorded. It counts only if pytest's exit status agrees with it."""
    try:
        cases = [Case.model_validate_json(line) for line in events.split("\n") if line]
    except ValidationError:
        return Suite(path=path, problem="pytest has left damaged results")
    for case in cases:
        case.name = text_without_secrets(case.name)
    has_failure = any(case.status == "failed" for case in cases)
    if exit_status in ((SOME_FAILED,) if has_failure else (ALL_PASSED, NONE_FOUND)):
        return Suite(path=path, cases=cases)
    problem = PYTEST_ERRORS.get(exit_status, f"pytest has ended with status {exit_status}")
    return Suite(path=path, cases=cases, problem=problem)


def suite_of_playbook(path: str, outcome: PlaybookOutcome) -> Suite:
    """Return a playbook as one test: its tasks depend on each other, and a failure may have been rescued."""
    if outcome.status == "succeeded":
        status: Status = "passed" if any(map(_has_verified, outcome.tasks)) else "skipped"
        return Suite(path=path, cases=[Case(name=path, status=status)])
    if outcome.status != "failed":
        return Suite(path=path, problem=outcome.problem or TIMED_OUT)
    failures = [tasks[-1] for tasks in outcome.by_host("failed", "unreachable").values()]
    if not failures:
        return Suite(path=path, problem=f"ansible-playbook has ended with status {outcome.exit_status}")
    last_tasks = {task.host: task for task in outcome.tasks}
    unrescued = [task for task in failures if task is last_tasks[task.host]] or failures
    cases = [
        Case(name=path, host=task.host, status="failed", place=f'the task "{task.name}" at {task.place}')
        for task in unrescued
    ]
    return Suite(path=path, cases=cases)


def _has_verified(task: TaskResult) -> bool:
    action = task.action.rpartition(".")[2]
    if task.status == "skipped":
        return action == "fail"  # its condition is the test
    return task.status in ("ok", "changed") and action not in IDLE_ACTIONS
