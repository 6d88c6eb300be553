#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: enrolment
short_description: Mark a host as part of a testbed
version_added: 0.1.0
description:
  - Faults run only on hosts that carry this marker.
  - A host that is enrolled in another testbed is refused, and so is an attached one.
extends_documentation_fragment: foundation.testbed.node_module
options:
  state:
    description: Whether the host is enrolled.
    type: str
    choices: [present, absent]
    default: present
"""

EXAMPLES = r"""
- name: Enrol this host
  foundation.testbed.enrolment:
    testbed_id: local
"""

RETURN = r"""
before:
  description: Testbed that the host was enrolled in; empty if none.
  returned: success
  type: str
"""

import contextlib

from ..module_utils.agent.ansible_module import testbed_module
from ..module_utils.agent.enrolment import (
    IS_ATTACHED,
    NotEnrolled,
    UnknownEnrolment,
    attached_with,
    enrolled_in,
)
from ..module_utils.linux.files import write_json
from ..module_utils.paths import AGENT, ENROLMENT, STATE
from ..module_utils.record_format import FORMAT


def main() -> None:
    """Enrol or release this host."""
    module = testbed_module(
        {
            "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
        },
    )
    wanted = module.params["testbed_id"]
    try:
        before = enrolled_in()
    except UnknownEnrolment as error:
        module.fail_json(msg=str(error))
    except NotEnrolled:
        before = ""
    if before not in ("", wanted):
        module.fail_json(
            msg=f"this host is enrolled in the testbed {before!r}; "
            f"release it there before it joins {wanted!r}"
        )
    if attached_with():
        module.fail_json(msg=IS_ATTACHED)
    present = module.params["state"] == "present"
    missing = [
        folder for folder in (ENROLMENT.parent, STATE, AGENT.parent) if present and not folder.is_dir()
    ]
    changed = present != bool(before) or bool(missing)
    if changed and not module.check_mode:
        if present:
            for folder in missing:
                folder.mkdir(parents=True)
            write_json(ENROLMENT, {"format": FORMAT, "testbed_id": wanted}, durable=True)
        else:
            ENROLMENT.unlink()
            with contextlib.suppress(OSError):
                ENROLMENT.parent.rmdir()
    module.exit_json(changed=changed, before=before)


if __name__ == "__main__":
    main()
