# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The names of crash points, the files that a call changes, and what a scenario may say."""

from __future__ import annotations

import ctypes
import mmap
import os
import random
import string
import struct
from dataclasses import replace

import numpy as np
import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.cluster_view import ClusterView
from ansible_collections.foundation.testbed.plugins.module_utils.faults.crash_point import CrashPoint
from ansible_collections.foundation.testbed.plugins.module_utils.oci.planned import PlannedContainer
from ansible_collections.foundation.testbed.plugins.module_utils.tracing import points, ptrace
from ansible_collections.foundation.testbed.plugins.module_utils.tracing.data_files import (
    DataFiles,
    has_no_effect,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter.fault_action import (
    own_program,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from hypothesis import given
from hypothesis import strategies as st

CLUSTER = ClusterView(
    "t", {"n1": "10.0.0.1"}, {}, {"n1": ["kv"]}, {}, units={"kv": ["kv.service"]},
    data_paths={"kv": ["/var/lib/kv/"]}, max_down=1,
)  # fmt: skip
WRITE, OPENAT, RENAMEAT = 1, 257, 264
MSYNC, MKDIR, UNLINK, SYMLINK, FSETXATTR, SYNCFS, OPENAT2 = 26, 83, 87, 88, 190, 306, 437
SERIES = {"action": "fail", "point": "any"}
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
        ("pg_wal/archive_status/db.backup", "pg_wal/archive_status/db.backup"),
        ("base/5/1259_vm", "base/*/*_vm"),
        ("{{ x }}", "???x???"),
    ],
)
def test_a_name_has_nothing_that_changes_between_runs(path, pattern):
    assert points.pattern_of(path) == pattern


@given(st.sampled_from(points.CALLS), FILES, FILES, st.sampled_from([None, *points.CALLS]))
def test_a_scenario_accepts_every_listed_name_as_it_is(call, file, other, previous):
    name = points.point_name(call, [file, other][: 1 + (call in ("rename", "link"))], previous)
    assert points.parse_point(name) == name


def generated(template, alphabet, length):
    rng = random.Random(1)
    return [template.format("".join(rng.choices(alphabet, k=length))) for _ in range(1000)]


def in_base_36(template):
    return [template.format(np.base_repr(number, 36).lower()) for number in range(0, 12000, 12)]


@pytest.mark.parametrize(
    ("names", "most"),
    [
        (in_base_36("index/_{}.cfs"), 1),
        (in_base_36("index/_{}_Lucene90_0.doc"), 1),
        (in_base_36("index/pending_segments_{}"), 1),
        (generated("tmp{}.json", string.ascii_lowercase + string.digits + "_", 8), 1),
        (generated("state.tmp.{}", string.ascii_letters + string.digits, 6), 1),
        (generated(".tmp{}", string.ascii_letters + string.digits, 6), 1),
        (generated("state.{}", string.ascii_letters + string.digits, 6), 15),  # some look like words
    ],
)
def test_a_thousand_generated_names_give_few_patterns(names, most):
    assert len(set(map(points.pattern_of, names))) <= most


@pytest.mark.parametrize("name", ["write _*z.cfs", "write _*.cfs"])
def test_the_name_of_an_earlier_release_matches_like_the_present_one(name):
    assert points.parse_point(name) == name
    assert points.Points(name).count("write", ["_1z.cfs"])


def test_a_call_without_an_effect_is_not_listed_but_can_still_be_named():
    seen = points.Points("mkdir logs")
    assert seen.count("mkdir", ["logs"], has_effect=False)
    assert not seen.counts


def test_making_an_existing_folder_and_removing_a_missing_file_have_no_effect(tmp_path):
    texts = [ctypes.create_string_buffer(bytes(path)) for path in (tmp_path, tmp_path / "missing")]
    existing, missing = map(ctypes.addressof, texts)
    pid = os.getpid()
    assert has_no_effect(pid, MKDIR, existing) and has_no_effect(pid, UNLINK, missing)
    assert not has_no_effect(pid, MKDIR, missing) and not has_no_effect(pid, UNLINK, existing)


def test_the_rarer_forms_of_a_call_name_their_files_too(tmp_path):
    files = DataFiles([str(tmp_path)])
    pid = os.getpid()
    contents = bytes(tmp_path / "db"), struct.pack("Q", os.O_CREAT), struct.pack("Q", os.O_RDONLY)
    buffers = [ctypes.create_string_buffer(content) for content in contents]
    path, creating, reading = map(ctypes.addressof, buffers)
    assert files.changed_by(pid, OPENAT2, 0, path, creating) == ["db"]
    assert files.changed_by(pid, OPENAT2, 0, path, reading) == []
    assert files.changed_by(pid, SYMLINK, 0, path) == ["db"]
    (tmp_path / "db").write_text("x")
    with (tmp_path / "db").open("r+") as file, mmap.mmap(file.fileno(), 1) as mapping:
        assert files.changed_by(pid, SYNCFS, file.fileno()) == ["db"]
        assert files.changed_by(pid, FSETXATTR, file.fileno()) == ["db"]
        address = ctypes.addressof(ctypes.c_char.from_buffer(mapping))
        assert files.changed_by(pid, MSYNC, address, 1, 4) == ["db"]
        assert files.changed_by(pid, MSYNC, address, 1, 1) == []  # MS_ASYNC does nothing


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
        ({"action": "fail", "point": "sync x", "calls": "sync"}, "calls: given without `point: any`"),
        ({**SERIES, "occurrence": 2}, "occurrence: given for `point: any`"),
        ({**SERIES, "during": "compact"}, "during: given 'compact'"),
        ({**SERIES, "skip": ["sync x"]}, "a phase and a point"),
        ({**SERIES, "skip": [{"load": "sync x"}]}, "in quotes"),
        ({**SERIES, "only": ["load: sync x"], "calls": "sync"}, "calls: given together with only"),
        ({**SERIES, "only": ["action compact: sync x"]}, "the actions in `during`"),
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
