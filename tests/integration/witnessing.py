# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A project whose image says which faults it has felt."""

from __future__ import annotations

import http.client
import json
import time

import yaml
from ansible_collections.foundation.testbed.tests.support.oci_images import debian_layers, tar_of, write_image
from own_project import call
from support import ROOT

PEER = "groups.witness | reject('eq', inventory_hostname) | first"
SYSTEM = {
    "title": "witness",
    "container": {
        "image": "docker-archive:witness.tar",
        "command": f"{{{{ {PEER} }}}} {{{{ hostvars[{PEER}].testbed_address }}}}",
        "environment": {"GREETING": "{{ witness_greeting }} $HOME %h"},
        "volumes": ["./data:/usr/share/data"],
        "tmpfs": "/tmp",
        "post_start": [{"command": "touch /hook", "user": "root"}],
        "restart": "always",
        "stop_signal": "SIGINT",
    },
    "options": {"greeting": {"about": "", "variable": "witness_greeting", "type": "word", "words": ["hi"]}},
    "actions": {
        "hide": {
            "command": "mv /usr/share/data/kept /usr/share/data/hidden",
            "undo": "mv /usr/share/data/hidden /usr/share/data/kept",
            "in_container": True,
        }
    },
    "ports": {"client": 80},
    "workloads": ["unique_ids"],
    "client": {
        "type": "http",
        "operations": {"new_id": {"path": "/", "value": ".id"}, "health": {"path": "/"}},
    },
}
READ_ONLY = {"type": "storage", "action": "read_only", "path": "/usr/share/data"}
AT_A_SYNC = {"type": "crash_point", "path": "/usr/share/data", "point": "sync written"}
# Each fault, and what the witness feels.
FAULTS = {
    "read-only": (READ_ONLY, "EROFS"),
    "read-only from the start": ({**READ_ONLY, "unit": "container.service"}, "restart"),
    "truncate": (
        {"type": "storage", "action": "truncate", "file": "/usr/share/data/k*", "size": 1},
        "damage",
    ),
    "bit flip": ({"type": "storage", "action": "bit_flip", "file": "/usr/share/data/kept"}, "damage"),
    "no names": ({"type": "name_service", "action": "nothing"}, "gaierror"),
    "wrong names": ({"type": "name_service", "action": "wrong"}, "wrong address"),
    "partition": ({"type": "partition", "shape": "alone"}, "TimeoutError"),
    "delay": ({"type": "link", "delay": "1s"}, "delay"),
    "late reply": (
        {"type": "call", "action": "delay_reply", "call": "GET /peer", "delay": "2s"},
        "late reply",
    ),
    "kill": ({"type": "process", "action": "kill"}, "restart"),
    "pause": ({"type": "process", "action": "pause"}, "pause"),
    "descriptors": ({"type": "pressure", "resource": "descriptors"}, "few descriptors"),
    "pids": ({"type": "pressure", "resource": "pids", "left": 4}, "no thread"),
    "full disk": ({"type": "disk_fill", "target": 95}, "full disk"),
    "slow disk": ({"type": "disk", "action": "slow", "iops": 5}, "slow disk"),
    "power": ({"type": "power", "action": "crash", "lose_unsynced": True}, "restart"),
    "failed call": ({**AT_A_SYNC, "action": "fail"}, "EIO"),
    "crash point": ({**AT_A_SYNC, "action": "kill_after"}, "restart"),
    "action": ({"type": "action", "name": "hide"}, "ENOENT"),
    "clock": ({"type": "clock", "action": "step", "offset": "+60s"}, "clock"),
}


def write_yaml(path, data):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(yaml.safe_dump(data))


def write_project(folder, **cluster):
    """Write the role and the cluster file, and return the image's id."""
    role = folder / "roles/witness"
    write_yaml(role / "system.yml", SYSTEM)
    write_yaml(role / "defaults/main.yml", {"witness_greeting": "hello"})
    usual = {"plugin": "foundation.testbed.cluster", "node_count": 2, "partition_tolerance": 1}
    write_yaml(
        folder / f"inventories/{cluster['testbed_id']}/cluster.yml",
        usual | cluster | {"applications": ["witness"]},
    )
    (role / "data").mkdir()
    (role / "data").chmod(0o777)
    program = tar_of({"witness.py": (ROOT / "tests/integration/images/witness.py").read_bytes()})
    return write_image(
        role / "witness.tar", [*debian_layers(), program], Entrypoint=["python3", "/witness.py"],
        User="nobody", Healthcheck={"Test": ["CMD-SHELL", "ls /hook"], "Interval": 10**9},
    )  # fmt: skip


def felt(address):
    """Return what a witness has felt since the last call."""
    connection = http.client.HTTPConnection(address, timeout=30)
    connection.request("GET", "/felt")
    with connection.getresponse() as answer:
        return set(json.load(answer)["felt"])


def run_fault(folder, fault, status=0, node="n1", seconds=5, more=(), **keys):
    scenario = {
        "name": "one fault", "system": "witness", "duration": f"{2 * seconds + 1}s",
        "workload": {"type": "unique_ids", "rate": 15, "minimum_operations": 10},
        "success_criteria": {"data_consistency": 1},
        "conditions": [{**fault, "nodes": [node], "at": "1s", "for": f"{seconds}s"}, *more], **keys,
    }  # fmt: skip
    write_yaml(folder / "fault.yml", scenario)
    return call(folder, "run", "fault.yml", status=status)


def assert_felt(folder, address, name, **keys):
    """Check that a fault is proved, and that the witness feels it in the run, but not after it."""
    fault, feeling = FAULTS[name]
    felt(address)
    run_fault(folder, fault, **keys)
    assert feeling in felt(address)
    time.sleep(1)  # every sense looks again
    assert feeling not in felt(address)
