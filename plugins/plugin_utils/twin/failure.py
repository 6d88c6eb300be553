# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Say why a twin's playbooks have failed, and what to try. Pure.

These lines go into logs, so they name tasks and hosts but quote no result: that may hold a vault's value.
"""

from __future__ import annotations

from pathlib import Path

from ...module_utils.words import listed
from ..cluster.twin_hosts import TwinLab
from ..inputs.printable import printable
from .kernel_limits import beyond_containers
from .playbooks import FailedTask, PlaybookResult


def explain_failure(result: PlaybookResult, lab: TwinLab, log: Path) -> list[str]:
    """Return the lines of the error; `log` has Ansible's output."""
    lines = [_first_line(result, lab.folder)]
    if lab.cluster.provider == "container" and result.failed:
        last = result.failed[-1]
        if limit := beyond_containers(last.action, last.message):
            lines.append(
                f"A container shares this machine's kernel, and cannot {limit}. "
                f"Set `provider: vm` in {lab.file}, or skip the task with --skip-tags in twin.arguments."
            )
    if result.blocked:
        hosts = ", ".join(result.blocked)
        lines.append(
            f"The seal has blocked downloads. To allow them, add to twin.downloads in {lab.file}: {hosts}"
        )
    lines.append(
        f"Ansible's output is in {log}. The lab stays up: repeat `testbed up`, or look with `testbed ssh`."
    )
    return lines


def _first_line(result: PlaybookResult, folder: Path) -> str:
    if not result.failed:
        return f"ansible-playbook has ended with status {result.status}."
    last = result.failed[-1]
    hosts = listed(list(dict.fromkeys(task.host for task in result.failed if task.place == last.place)))
    return printable(f"The task {_describe(last, folder)} has failed on {hosts}.")


def _describe(task: FailedTask, folder: Path) -> str:
    return f"{task.name!r} ({task.place.removeprefix(f'{folder}/')})"
