# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The playbooks of a run, for the terminal."""

from __future__ import annotations

from collections.abc import Iterator

from ...module_utils.words import counted
from ..inputs.printable import printable
from ..records.results import Results

SHOWN_PLAYBOOKS = 2
SHOWN_TASKS = 2


def playbook_lines(results: Results) -> Iterator[str]:
    """Yield how each playbook has ended, unless a reason says so, and the tasks that cost requests."""
    for playbook in results.playbooks[:SHOWN_PLAYBOOKS]:
        if playbook.ending not in results.reasons:
            yield printable(f"ansible {playbook.ending}", 500)
        for task in [task for task in playbook.tasks if task.failed_requests][:SHOWN_TASKS]:
            failed = counted(task.failed_requests, "request")
            yield printable(f"task    {task.words} on {task.host}: then {failed} failed", 500)
