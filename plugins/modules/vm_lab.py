#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: vm_lab
short_description: Manage the files, bridge and keys of a lab of virtual machines (internal)
version_added: 0.2.0
extends_documentation_fragment: [foundation.testbed.own_module, foundation.testbed.own_module.state_dir]
description:
  - Reports what has to happen to the machines, creates their files, bridge and keys, waits until they answer,
    and removes everything again. C(community.libvirt) manages the machines themselves; the role C(lab_vm)
    runs all steps.
  - A machine is recreated, with a warning, if its address, its disk size or the software that you chose for
    it changed. If only the release changed its images, it keeps the earlier ones. If only its memory or
    processors changed, it keeps its disk, but its power is cut once.
attributes:
  check_mode:
    description: It only reports what would happen.
    support: full
options:
  testbed_id:
    description: Name of the lab.
    type: str
    required: true
  state:
    description:
      - V(planned) compares and changes nothing. V(laid_out) removes outdated machines, and creates files,
        bridge and keys. V(answering) waits until the machines in O(names) answer ssh. V(absent) removes the
        machines in O(names), or everything if it is empty.
    type: str
    choices: [planned, laid_out, answering, absent]
    required: true
  nodes:
    description: Nodes as M(foundation.testbed.container_image) returns them.
    type: list
    elements: dict
    default: []
  names:
    description: Nodes that O(state) applies to.
    type: list
    elements: str
    default: []
  keep_consoles:
    description: Nodes whose console output is kept, with O(state=absent).
    type: list
    elements: str
    default: []
  subnet:
    description: IPv4 network of the lab.
    type: str
  gateway:
    description: This machine's address in that network.
    type: str
  bridge:
    description: An existing bridge to use instead of the lab's own.
    type: str
  image:
    description:
      - Your own disk image with cloud-init, instead of those that the testbed builds. The nodes then need no
        C(images), and C(packages) missing from the image are installed at the first boot.
    type: path
  nameservers:
    description: Addresses of the name servers for machines with O(image).
    type: list
    elements: str
    default: []
  authorized_keys:
    description:
      - Public keys of a remote controller, which may log in to the machines in addition to the lab's own key.
        Machines that were created for another controller are refused.
    type: list
    elements: str
    default: []
  kvm:
    description: Whether to use KVM.
    type: bool
    default: false
  max_rate:
    description: The cluster's C(max_rate). O(state=answering) warns if the machines are too slow for it.
    type: float
    version_added: 0.19.0
  metrics:
    description: Whether the machines also run exporters and Prometheus.
    type: bool
    default: true
    version_added: 0.19.0
  timeout_s:
    description: Seconds within which the machines must answer ssh.
    type: float
    default: 120
requirements:
  - libvirt-clients
  - qemu-utils
  - xorriso, with O(image)
"""

EXAMPLES = r"""
- name: Compare the machines with the inventory
  foundation.testbed.vm_lab:
    testbed_id: vm
    state: planned
    nodes: "{{ image.nodes }}"
    subnet: 10.77.30.0/24
    gateway: 10.77.30.1
  register: plan
"""

RETURN = r"""
remove:
  description: Machines whose files are removed.
  returned: when O(state=planned)
  type: list
  elements: str
create:
  description: Machines that are created.
  returned: when O(state=planned)
  type: list
  elements: str
cut:
  description: Machines whose power must be cut first.
  returned: when O(state=planned)
  type: list
  elements: str
define:
  description: Machines that must be defined in libvirt, for the first time or again.
  returned: when O(state=planned)
  type: list
  elements: str
start:
  description: Machines that must be started.
  returned: when O(state=planned)
  type: list
  elements: str
standing:
  description: Whether any part of this lab existed before.
  returned: when O(state=planned)
  type: bool
domains:
  description: Each machine's definition, by the name of its node.
  returned: when O(state=laid_out)
  type: dict
known_hosts:
  description: Lines in C(known_hosts) format for the machines; with O(state=planned), only for existing ones.
  returned: when O(state=planned) or O(state=laid_out)
  type: list
  elements: str
start_s:
  description: Seconds that each machine takes to start Python while all of them do.
  returned: when O(state=answering)
  type: dict
consoles:
  description: Files with the console output of each node.
  returned: when O(state=absent)
  type: dict
"""

from dataclasses import asdict
from pathlib import Path
from typing import Optional

from ..module_utils.agent.ansible_module import testbed_module
from ..module_utils.lab import bridge, owner
from ..module_utils.lab.command import LabError
from ..module_utils.lab.lab_record import wanted_nodes
from ..module_utils.lab.lock import locked
from ..module_utils.lab.paths import LabPaths
from ..module_utils.vms import libvirt
from ..module_utils.vms.boot_image import ImageBoot, OwnImage
from ..module_utils.vms.guest_speed import overload_warning
from ..module_utils.vms.vm import VmLab, plan


def planned(lab: VmLab, params: dict, check_mode: bool) -> dict:
    """Return what has to happen; in check mode, libvirt need not be running for a new lab."""
    fresh = check_mode and not lab.paths.node_names() and libvirt.problem() is not None
    present = {} if fresh else lab.present()
    wanted = wanted_nodes(params)
    decision = lab.decide(wanted, present)
    change = plan(decision.specs, present)
    known_hosts = lab.known_hosts()
    return {
        "changed": change.needed or not lab.record.is_current(wanted),
        "warnings": decision.warnings,
        "standing": bool(present),
        "known_hosts": known_hosts,
        **asdict(change),
    }


def laid_out(lab: VmLab, params: dict, check_mode: bool) -> dict:
    """Create files, bridge and keys, and return the definitions of the machines."""
    wanted, present = wanted_nodes(params), lab.present()
    specs = lab.decide(wanted, present).specs
    change = plan(specs, present)
    if check_mode:
        return {"changed": change.needed, "domains": {}, "known_hosts": []}
    if params["bridge"] is None:
        bridge.ensure(params["testbed_id"], params["gateway"], params["subnet"])
    else:
        bridge.require_bridge(params["bridge"])
    lab.lay_out(change, specs)
    lab.record.write(wanted)
    domains = {spec.name: lab.domain(spec, params["kvm"]).xml() for spec in specs}
    return {"changed": change.needed, "domains": domains, "known_hosts": lab.known_hosts()}


def answering(lab: VmLab, params: dict, _check_mode: bool) -> dict:
    """Wait until machines answer, and measure their speed."""
    specs = lab.decide(wanted_nodes(params), lab.present()).specs
    silent = lab.await_ready([spec for spec in specs if spec.name in params["names"]], params["timeout_s"])
    if silent:
        raise LabError("; ".join(f"{name}: {why}" for name, why in sorted(silent.items())))
    starts_s = lab.measure_starts_s(specs)
    warnings = [f"The speed of {name} could not be measured." for name in starts_s if not starts_s[name]]
    if slowest_s := max(filter(None, starts_s.values()), default=0.0):
        warnings.append(overload_warning(slowest_s, params["max_rate"], params["metrics"], params["kvm"]))
    return {"changed": False, "start_s": starts_s, "warnings": list(filter(None, warnings))}


def absent(lab: VmLab, params: dict, check_mode: bool) -> dict:
    """Remove some machines, or the whole lab."""
    there = lab.paths.home.exists() or bridge.present(bridge.bridge_name(params["testbed_id"]))
    if there and not check_mode:
        libvirt.ensure()  # the machines still exist after a reboot of this host
    if libvirt.problem() is None:
        there = there or bool(lab.present())
    if check_mode or not there:
        return {"changed": there, "consoles": {}}
    consoles = lab.keep_consoles(params["keep_consoles"])
    lab.remove(params["names"])
    return {"changed": there, "consoles": consoles}


STATES = {
    "planned": planned,
    "laid_out": laid_out,
    "answering": answering,
    "absent": absent,
}


def how_to_boot(params: dict) -> Optional[ImageBoot]:
    """Return how machines boot the user's own image, or None; sets the `images` of each node."""
    if params["image"] is None or params["state"] == "absent":
        return None
    packages = {node["name"]: node["packages"] for node in params["nodes"]}
    image = OwnImage.at(Path(params["image"]))
    boot = ImageBoot(params["testbed_id"], image, packages, params["nameservers"])
    for node in params["nodes"]:
        image.disk_bytes(node.get("disk_bytes") and int(node["disk_bytes"]), node["name"])
        node["images"] = boot.images(node["name"])
    return boot


def main() -> None:
    """Perform the step for `state`."""
    module = testbed_module(
        {
            "state": {"type": "str", "choices": list(STATES), "required": True},
            "nodes": {"type": "list", "elements": "dict", "default": []},
            "names": {"type": "list", "elements": "str", "default": []},
            "keep_consoles": {"type": "list", "elements": "str", "default": []},
            "subnet": {"type": "str"},
            "gateway": {"type": "str"},
            "bridge": {"type": "str"},
            "image": {"type": "path"},
            "nameservers": {"type": "list", "elements": "str", "default": []},
            "authorized_keys": {"type": "list", "elements": "str", "default": [], "no_log": False},
            "kvm": {"type": "bool", "default": False},
            "max_rate": {"type": "float"},
            "metrics": {"type": "bool", "default": True},
            "timeout_s": {"type": "float", "default": 120.0},
            "state_dir": {"type": "path", "default": "/var/lib/foundation-testbed"},
        },
        required_if=[
            ("state", each, ("nodes", "subnet", "gateway")) for each in ("planned", "laid_out", "answering")
        ],
    )
    try:
        paths = LabPaths(Path(module.params["state_dir"]), module.params["testbed_id"])
        with locked(paths):
            owner.require(paths, "vm")
            lab = VmLab(
                paths, module.params["bridge"], how_to_boot(module.params), module.params["authorized_keys"]
            )
            if module.params["state"] != "absent":
                lab.require_controller()
            result = STATES[module.params["state"]](lab, module.params, module.check_mode)
    except (LabError, OSError) as error:
        module.fail_json(msg=str(error))
    for warning in result.pop("warnings", ()):
        module.warn(warning)
    module.exit_json(**result)


if __name__ == "__main__":
    main()
