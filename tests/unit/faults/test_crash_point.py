# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The names of crash points, the files that a call changes, and what a scenario may say."""

from __future__ import annotations

import ctypes
import mmap
import os
from dataclasses import replace

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.fault import ClusterView
from ansible_collections.foundation.testbed.plugins.module_utils.faults.crash_point import CrashPoint
from ansible_collections.foundation.testbed.plugins.module_utils.oci.planned import PlannedContainer
from ansible_collections.foundation.testbed.plugins.module_utils.tracing import points, ptrace
from ansible_collections.foundation.testbed.plugins.module_utils.tracing.data_files import DataFiles
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.run.fault_action import own_program
from hypothesis import given
from hypothesis import strategies as st

CLUSTER = ClusterView(
    "t", {"n1": "10.0.0.1"}, {}, {"n1": ["kv"]}, {}, units={"kv": ["kv.service"]},
    data_paths={"kv": ["/var/lib/kv/"]}, max_down=1,
)  # fmt: skip
WRITE, OPENAT, RENAMEAT = 1, 257, 264
FILES = st.lists(st.text("abfXY019-._ {é\n", min_size=1, max_size=90), min_size=1, max_size=6).map("/".join)


def program(cluster=CLUSTER, **keys):
    return own_program("crash_point", {"for": "5s", **keys}, "n1", ["n1"], cluster)[1]


@pytest.mark.parametrize(
    ("path", "pattern"),
    [
        ("wal/0000000000000000-00000000000001af.wal", "wal/*-*.wal"),
        ("pg_wal/00000001000000000000000A", "pg_wal/*"),
        ("version-2/acceptedEpoch.tmp", "version-*/acceptedEpoch.tmp"),
        ("S-R3F-x7KqWm2B/msgs/1.blk", "S-R*F-*/msgs/*.blk"),
        ("snap/tmp123456", "snap/tmp*"),
        ("0a1b2c3d-abcd-4fff-beef-0123456789ab.db", "*.db"),
        ("{{ x }}", "???x???"),
    ],
)
def test_a_name_has_nothing_that_changes_between_runs(path, pattern):
    assert points.pattern_of(path) == pattern


@given(st.sampled_from(points.CALLS), FILES, FILES, st.sampled_from([None, *points.CALLS]))
def test_a_scenario_accepts_every_listed_name_as_it_is(call, file, other, previous):
    name = points.point_name(call, [file, other][: 1 + (call in ("rename", "link"))], previous)
    assert points.parse_point(name) == name


def test_a_point_may_be_typed_with_real_numbers_and_spare_spaces():
    assert points.parse_point(" write  wal/17.log after sync\n") == "write wal/*.log after sync"


@pytest.mark.parametrize(("wanted", "place"), [("write log", 2), ("write log after sync", 5)])
def test_only_the_wanted_occurrence_is_chosen(wanted, place):
    seen, calls = points.Points(wanted, 2), ["write", "sync", "write", "write", "sync", "write", "write"]
    assert [at for at, call in enumerate(calls) if seen.count(call, ["log"])] == [place]


def test_the_previous_call_moves_with_a_renamed_file():
    seen = points.Points()
    for call, *files in map(str.split, ["create new", "rename new old", "create new", "sync old"]):
        seen.count(call, files)
    assert seen.counts == {"create new": 2, "rename new to old after create": 1, "sync old after rename": 1}


def test_the_files_of_a_call_are_read_from_the_process(tmp_path):
    files, pid, folder = DataFiles([str(tmp_path)]), os.getpid(), os.open(tmp_path, os.O_RDONLY)
    texts = [ctypes.create_string_buffer(each) for each in (b"a/../new", f"{tmp_path}-other/x".encode())]
    inner, outer = map(ctypes.addressof, texts)
    with (tmp_path / "log").open("w") as log:
        assert files.changed_by(pid, WRITE, log.fileno()) == ["log"]
    assert files.changed_by(pid, OPENAT, folder, inner, os.O_CREAT) == ["new"]
    assert files.changed_by(pid, OPENAT, folder, inner, os.O_RDONLY) == []
    assert files.changed_by(pid, OPENAT, folder, outer, os.O_CREAT) == []
    assert files.changed_by(pid, OPENAT, folder, 2**64 - 1, os.O_CREAT) == []
    assert files.changed_by(pid, RENAMEAT, folder, outer, folder, inner) == ["elsewhere", "new"]
    os.close(folder)


@pytest.mark.parametrize(("access", "unseen"), [(mmap.ACCESS_WRITE, ["mmap of db"]), (mmap.ACCESS_READ, [])])
def test_a_mapping_is_pointed_out_if_it_can_write_data(tmp_path, access, unseen):
    (tmp_path / "db").write_text("x")
    with (tmp_path / "db").open("r+") as file, mmap.mmap(file.fileno(), 1, access=access):
        assert [
            each for each in DataFiles([str(tmp_path)]).unseen_writes(os.getpid()) if "db" in each
        ] == unseen


def test_a_containers_data_is_its_disk():
    cluster = replace(CLUSTER, containers={"n1": PlannedContainer(in_memory=["/cache"])})
    files = DataFiles(**program(cluster, action="trace")["files"])
    assert list(map(files.name_of, ["/data/x", "/cache/x", "/dev/null", "pipe:[1]"])) == [
        "data/x",
        "",
        "",
        "",
    ]


@pytest.mark.parametrize(
    ("keys", "error"),
    [
        ({"action": "kill_after"}, "point: is required"),
        ({"action": "stall", "point": "sync x"}, "delay: is required"),
        ({"action": "trace", "occurrence": 2}, "occurrence: given for trace"),
        ({"action": "fail", "point": "sync /var/lib/kv/x"}, "relative to the data path"),
        ({"action": "fail", "point": "rename x"}, "point: given 'rename x'"),
        ({"action": "trace", "unit": "cron"}, "allowed: kv.service"),
    ],
)
def test_a_mistake_is_one_clear_error(keys, error):
    with pytest.raises(InputError, match=error):
        program(**keys)


def test_a_node_that_cannot_trace_says_why(monkeypatch):
    monkeypatch.setattr(ptrace.os, "uname", lambda: os.uname_result(["Linux", "n1", "6.1", "", "aarch64"]))
    assert CrashPoint.capable(program(action="trace")) == [
        "tracing is impossible, as the processor is aarch64, not x86_64"
    ]
