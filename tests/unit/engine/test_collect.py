# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Records are collected completely or not at all, and a hostile node cannot choose the controller's paths."""

from __future__ import annotations

import base64
import io
import json
import re
import tarfile
from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.action.collect import ActionModule
from ansible_collections.foundation.testbed.plugins.module_utils.agent.records import archive_names
from ansible_collections.foundation.testbed.plugins.module_utils.remote_shell import BEGIN, END, framed
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter import node_task, task_host
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine import collecting
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.run import Run
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import read_run
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_state import RunState

RUN = "20260101T000000Z-etcd"
ARCHIVE = f"/var/lib/foundation-testbed/{RUN}.tar.gz"


def packed(**files):
    """Return an archive of records."""
    data = io.BytesIO()
    with tarfile.open(fileobj=data, mode="w:gz", format=tarfile.GNU_FORMAT) as archive:
        for name, text in files.items():
            header = tarfile.TarInfo(f"{name}.jsonl")
            header.size = len(text)
            archive.addfile(header, io.BytesIO(text.encode()))
    return data.getvalue()


class Node:
    """A connection to a node that has this archive; it records the commands that the node gets."""

    become = None

    def __init__(self, archive):
        self.archive, self.fetched, self.commands = archive, [], []

    def execute(self, command, answer):
        """Return the output of a command; the agent gives this answer."""
        if command == framed(node_task.TASK):
            return json.dumps({"changed": True, **answer})
        if piece := re.search(r"dd if=(\S+) bs=(\d+) skip=(\d+)", command):
            size, number = int(piece[2]), int(piece[3])
            self.fetched.append(piece[1])
            return base64.b64encode(self.archive[number * size :][:size]).decode()
        self.commands.append(command)
        return ""


@pytest.fixture
def folder(tmp_path):
    (tmp_path / RUN).mkdir()
    return tmp_path / RUN


def collect(node, folder, monkeypatch, /, **answer):
    """Run the action with this answer from the node's agent."""
    task = SimpleNamespace(args={"folder": str(folder)}, check_mode=False, async_val=0)
    action = ActionModule(task, node, None, None, None, None)
    monkeypatch.setattr("ansible.plugins.action.ActionBase.run", lambda *_arguments: {})
    monkeypatch.setattr(Run, "state", RunState(start_wall_ns=0))
    monkeypatch.setattr(collecting, "_servers", lambda *_: [])

    def execute(command, in_data=None):
        return {"rc": 0, "stdout": f"Welcome{BEGIN}{node.execute(command, answer)}{END}Bye", "stderr": ""}

    monkeypatch.setattr(action, "_low_level_execute_command", execute)
    return action.run(task_vars={"inventory_hostname": "n1", "hostvars": {"n1": {"testbed_id": "t"}}})


@pytest.mark.parametrize("path", ["/etc/shadow", "/x\n!touch /tmp/owned\n", "$(reboot)", None, ["x"]])
def test_the_node_does_not_choose_what_is_fetched(folder, monkeypatch, path):
    node = Node(packed(ledger="{}\n"))
    result = collect(node, folder, monkeypatch, archive=path, folder=path, dest=path)
    assert node.fetched == [ARCHIVE] and result["folder"] == str(folder / "nodes/n1")
    assert node.commands == [framed(f"rm {ARCHIVE}; touch /var/lib/foundation-testbed/runs/{RUN}/collected")]
    assert (folder / "nodes/n1/ledger.jsonl").read_text() == "{}\n"


def test_a_run_with_a_name_of_another_form_is_refused(folder, monkeypatch):
    node = Node(packed(ledger="{}\n"))
    for run in ("..", "x;reboot", "x\ny"):
        with pytest.raises(ValueError, match="allowed: the name of a run"):
            collect(node, folder.with_name(run), monkeypatch)
    assert not node.fetched and not node.commands


@pytest.mark.parametrize(
    "archive",
    [b"", b"garbage", packed(ledger="{}\n" * 99)[:-30], packed()],
    ids=["nothing", "garbage", "cut short", "no records"],
)
def test_records_that_are_not_whole_do_not_count_as_collected(folder, monkeypatch, archive):
    (folder / "nodes/n1").mkdir(parents=True)
    (folder / "nodes/n1/watched.json").write_text("{}")
    node = Node(archive)
    result = collect(node, folder, monkeypatch)
    assert result["failed"] and f"run `testbed report {RUN}`" in result["msg"]
    assert not node.commands, "the archive stays on the node"
    assert [path.name for path in (folder / "nodes").rglob("*")] == ["n1", "watched.json"]


@pytest.mark.parametrize("size", [7, len(packed(ledger="{}\n"))])
def test_records_arrive_whole_in_pieces(folder, monkeypatch, size):
    monkeypatch.setattr(task_host, "PIECE_BYTES", size)
    collect(Node(packed(ledger="{}\n")), folder, monkeypatch)
    assert (folder / "nodes/n1/ledger.jsonl").read_text() == "{}\n"


def test_an_endless_file_is_not_fetched(folder, monkeypatch):
    monkeypatch.setattr(task_host, "PIECE_BYTES", 10)
    monkeypatch.setattr(task_host, "MOST_BYTES", 25)
    node = Node(b"x" * 1000)
    assert "larger than" in collect(node, folder, monkeypatch)["msg"] and len(node.fetched) == 3


def test_the_first_reason_says_why_records_are_missing_until_they_are_collected(folder, monkeypatch):
    collect(Node(b"garbage"), folder, monkeypatch)
    assert read_run(folder).problems[0].startswith("Collecting from n1 failed: its records were not unpacked")
    collect(Node(packed(ledger="{}\n")), folder, monkeypatch)
    assert not any("Collecting" in problem for problem in read_run(folder).problems)


def test_every_log_path_is_packed_once_under_a_name_of_its_own():
    paths = ["/var/log/db", "/var/log/db/", "/var/log_db", "/db.service.log"]
    assert {name: str(path) for name, path in archive_names(paths, ["db.service.log"]).items()} == {
        "var_log_db": "/var/log/db", "var_log_db_": "/var/log_db", "db.service.log_": "/db.service.log",
    }  # fmt: skip
