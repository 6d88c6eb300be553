#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: lock
short_description: Protect a host from runs and faults
version_added: 0.2.0
description:
  - A locked host refuses every run and every fault, from any controller.
  - Faults that are already active continue; M(foundation.testbed.heal) ends them. The playbook C(lock.yml)
    does both.
extends_documentation_fragment: foundation.testbed.node_module
options:
  state:
    description: Whether the host is locked.
    type: str
    choices: [present, absent]
    default: present
  by:
    description: Name of the user who locks it. The address of the controller is added.
    type: str
    default: unknown user
  reason:
    description: Why it is locked.
    type: str
    default: no reason given
"""

EXAMPLES = r"""
- name: Protect the hosts from all runs and faults
  foundation.testbed.lock:
    testbed_id: local
    by: alice
    reason: the customer is on the phone
"""

RETURN = r"""
lock:
  description: Who locked the host (C(by)), when (C(since), ISO 8601) and why (C(reason)); null if unlocked.
  returned: success
  type: dict
"""

from datetime import datetime, timezone

from ..module_utils.agent.ansible_module import enrolled_module
from ..module_utils.agent.claim import exclusively
from ..module_utils.agent.lock import LOCK, read_lock
from ..module_utils.linux.files import write_json
from ..module_utils.management import controller_address, ssh_connection


def new_lock(by: str, reason: str) -> dict:
    """Return the record of a new lock."""
    address = controller_address(ssh_connection())
    return {
        "by": f"{by} at {address}" if address else by,
        "reason": reason,
        "since": datetime.now(timezone.utc).isoformat(timespec="seconds"),
    }


def main() -> None:
    """Lock or unlock one host; a locked host keeps its first lock."""
    module = enrolled_module(
        {
            "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
            "by": {"type": "str", "default": "unknown user"},
            "reason": {"type": "str", "default": "no reason given"},
        }
    )
    before = read_lock()
    after = None
    if module.params["state"] == "present":
        after = before if before is not None else new_lock(module.params["by"], module.params["reason"])
    changed = (before is None) != (after is None)
    if changed and not module.check_mode:
        with exclusively():  # wait for a run that is just starting, so that it can be healed
            LOCK.unlink() if after is None else write_json(LOCK, after, durable=True)
    module.exit_json(changed=changed, lock=after)


if __name__ == "__main__":
    main()
