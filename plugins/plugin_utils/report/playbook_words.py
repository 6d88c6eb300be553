# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The playbooks of a run, for the terminal."""

from __future__ import annotations

from collections.abc import Iterator

from ...module_utils.words import counted
from ..inputs.printable import printable
from ..judge.playbooks import host_words, steps_of
from ..records.results import Results

SHOWN_PLAYBOOKS = 2
SHOWN_TASKS = 2


def playbook_lines(results: Results) -> Iterator[str]:
    """Yield how each playbook has ended, unless a reason says so, and the tasks that cost requests."""
    for playbook in results.playbooks[:SHOWN_PLAYBOOKS]:
        if playbook.ending not in results.reasons:
            yield printable(f"ansible {playbook.ending}", 500)
        costly = steps_of(task for task in playbook.tasks if task.failed_requests)
        for step in costly[:SHOWN_TASKS]:
            failed = counted(step[0].failed_requests, "request")
            yield printable(f"task    {step[0].words} on {host_words(step)}: then {failed} failed", 500)
        if more := costly[SHOWN_TASKS:]:
            yield f"task    … and {len(more)} more in the report."
