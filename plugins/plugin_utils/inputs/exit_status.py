# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Exit statuses of the playbooks, by cause. Ansible's own (1, 2, 4, 99, 250) keep their meaning."""

from __future__ import annotations

from enum import IntEnum
from typing import Any


class ExitStatus(IntEnum):
    """Exit status of `ansible-playbook` for the playbooks of this collection."""

    PASS = 0
    TESTBED_FAILED = 2
    UNREACHABLE = 4
    VERDICT_FAIL = 10
    VERDICT_UNKNOWN = 11
    BAD_INPUT = 12
    CLUSTER_NOT_HEALTHY = 13


STATUS_OF_VERDICT = {
    "pass": ExitStatus.PASS,
    "fail": ExitStatus.VERDICT_FAIL,
    "unknown": ExitStatus.VERDICT_UNKNOWN,
}


def failed_task(reason: object, status: ExitStatus) -> dict[str, Any]:
    """Return the result of a failed task, which gives its playbook this exit status."""
    return {"failed": True, "msg": str(reason), "testbed_exit": int(status)}
