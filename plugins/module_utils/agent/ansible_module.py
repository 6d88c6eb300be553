# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Create the AnsibleModule of every module that acts on a testbed; the agent itself never imports this."""

from __future__ import annotations

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..linux.tools import add_system_tools
from ..values import parse_testbed_id
from .enrolment import NotEnrolled, require


def testbed_module(argument_spec: dict[str, Any], **options: Any) -> AnsibleModule:
    """Return a module with the argument `testbed_id`; fails if that is invalid.

    `options` are further arguments of AnsibleModule. The module must support check mode.
    """
    module = AnsibleModule(
        argument_spec={"testbed_id": {"type": "str", "required": True}, **argument_spec},
        supports_check_mode=True,
        **options,
    )
    add_system_tools()
    try:
        parse_testbed_id(module.params["testbed_id"])
    except ValueError as error:
        module.fail_json(msg=f"testbed_id: {error}")
    return module


def enrolled_module(argument_spec: dict[str, Any], **options: Any) -> AnsibleModule:
    """Return a `testbed_module`; fails if this host is not enrolled in that testbed."""
    module = testbed_module(argument_spec, **options)
    try:
        require(module.params["testbed_id"])
    except NotEnrolled as error:
        module.fail_json(msg=str(error))
    return module
