#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: container_lab
short_description: A lab of system containers on this machine (internal)
version_added: 0.1.0
author: Foundation Testbed contributors (@foundation)
description:
  - Creates a bridge and boots all nodes at once, each as a systemd-nspawn container from an overlay on its
    images.
  - Each node has its own limits for memory, CPU and number of tasks. The ssh keys are created for this lab
    only.
  - A node with C(disk_bytes) has its own disk of that size.
  - A node is recreated, with a warning, if its address, its disk size or the software that you chose for it
    changed. If only the release changed its images, it keeps the earlier ones.
  - If a node does not start, everything that this call created is removed. The error lists each such node
    with the reason and its console log.
attributes:
  check_mode:
    description: Reports which nodes would be removed, created and started.
    support: full
  diff_mode:
    description: Shows the nodes before and after.
    support: full
options:
  testbed_id:
    description: Name of the lab.
    type: str
    required: true
  state:
    description: Whether the lab exists.
    type: str
    choices: [present, absent]
    default: present
  nodes:
    description: Nodes as M(foundation.testbed.container_image) returns them; required with O(state=present).
    type: list
    elements: dict
    default: []
  subnet:
    description: IPv4 network of the lab; required with O(state=present).
    type: str
  gateway:
    description: This machine's address in that network; required with O(state=present).
    type: str
  timeout_s:
    description: Seconds within which all nodes must answer ssh.
    type: float
    default: 30
  keep_state:
    description: With O(state=absent), leave the state that C(testbed down --keep) has kept of a twin.
    type: bool
    default: false
    version_added: 0.24.0
  state_dir:
    description: State folder of the container provider.
    type: path
    default: /var/lib/foundation-testbed
requirements:
  - systemd-container
"""

EXAMPLES = r"""
- name: Boot the nodes
  foundation.testbed.container_lab:
    testbed_id: local
    subnet: 10.77.0.0/24
    gateway: 10.77.0.1
    nodes: "{{ image.nodes }}"

- name: Remove the lab completely
  foundation.testbed.container_lab:
    testbed_id: local
    state: absent
"""

RETURN = r"""
started:
  description: Nodes that this call started.
  returned: when O(state=present)
  type: list
  elements: str
seconds:
  description: Time from the call until all nodes answered ssh, in seconds.
  returned: when O(state=present)
  type: float
node_start_failures:
  description: Nodes that exited during boot, each with the reason.
  returned: when some node did not start
  type: dict
timeout_starting_nodes:
  description: Nodes that did not answer ssh in time, each with its reason.
  returned: when some node did not start
  type: dict
consoles:
  description: Kept console logs of the nodes that did not start.
  returned: when some node did not start
  type: dict
"""

import time
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

from ..module_utils.agent.ansible_module import testbed_module
from ..module_utils.containers.apparmor import missing_namespace_warning
from ..module_utils.containers.copies import remove_copies
from ..module_utils.containers.kept_state import remove_kept_state
from ..module_utils.containers.lab import Lab, NodesNotStarted
from ..module_utils.containers.node import Node
from ..module_utils.lab import owner
from ..module_utils.lab.bridge import bridge_name, present
from ..module_utils.lab.command import LabError
from ..module_utils.lab.lab_record import LabRecord, wanted_nodes
from ..module_utils.lab.lock import locked
from ..module_utils.lab.paths import LabPaths


def make_present(module: AnsibleModule, lab: Lab, record: LabRecord) -> dict:
    """Create or update the lab; returns the module's result."""
    wanted = wanted_nodes(module.params)
    decision = record.decide(wanted, lab.identities())
    for warning in decision.warnings:
        module.warn(warning)
    specs = decision.specs
    change = lab.compare(specs)
    before = lab.paths.node_names()
    result = {
        "changed": change.needed,
        "started": change.start,
        "diff": {
            "before": "".join(f"{n}\n" for n in before),
            "after": "".join(f"{spec.name}\n" for spec in sorted(specs, key=lambda s: s.name)),
        },
    }
    if module.check_mode:
        return result
    began = time.monotonic()
    lab.ensure(specs, module.params["subnet"], module.params["timeout_s"])
    record.write(wanted)
    is_twin = any(spec.site for spec in specs)
    if is_twin and (warning := missing_namespace_warning(lab.paths.testbed_id)):
        module.warn(warning)
    for spec in specs:
        if spec.name in change.keep and Node(lab.paths, spec.name).set_limits(spec.limits):
            result["changed"] = True
    return dict(result, seconds=round(time.monotonic() - began, 3))


def make_absent(module: AnsibleModule, lab: Lab, _record: LabRecord) -> dict:
    """Remove the lab; returns the module's result."""
    there = lab.paths.home.exists() or present(bridge_name(lab.paths.testbed_id))
    diff = {"before": "".join(f"{n}\n" for n in lab.paths.node_names()), "after": ""}
    if not module.check_mode:
        there = remove_copies(lab.paths) | lab.destroy()
        if not module.params["keep_state"]:
            there |= remove_kept_state(lab.paths)
    return {"changed": there, "diff": diff}


def main() -> None:
    """Bring the lab into the wanted state."""
    module = testbed_module(
        {
            "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
            "nodes": {"type": "list", "elements": "dict", "default": []},
            "subnet": {"type": "str"},
            "gateway": {"type": "str"},
            "timeout_s": {"type": "float", "default": 30.0},
            "keep_state": {"type": "bool", "default": False},
            "state_dir": {"type": "path", "default": "/var/lib/foundation-testbed"},
        },
        required_if=[("state", "present", ("nodes", "subnet", "gateway"))],
    )
    act = make_present if module.params["state"] == "present" else make_absent
    try:
        lab = Lab(LabPaths(Path(module.params["state_dir"]), module.params["testbed_id"]))
        with locked(lab.paths):
            owner.require(lab.paths, "container")
            result = act(module, lab, LabRecord(lab.paths))
    except NodesNotStarted as error:
        module.fail_json(
            msg=str(error),
            node_start_failures=error.failures,
            timeout_starting_nodes=error.time_outs,
            consoles=error.consoles,
        )
    except (LabError, OSError) as error:
        module.fail_json(msg=str(error))
    module.exit_json(**result)


if __name__ == "__main__":
    main()
