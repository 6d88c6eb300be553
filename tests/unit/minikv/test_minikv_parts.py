# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the simulation leaves out: the log file, HTTP requests and sets."""

from __future__ import annotations

import pytest
from minikv.disk import Disk
from minikv.raft import Raft, Settings
from minikv.server import parse_command, split_request
from minikv.store import OK, Store

FIRST, SECOND = [["term", 1, 0]], [["term", 2, None], ["entry", 1, 2, None]]


@pytest.fixture
def log(tmp_path):
    disk = Disk(str(tmp_path))
    disk.append(FIRST)
    disk.append(SECOND)
    return tmp_path / "log"


@pytest.mark.parametrize("tail", [b"", b"\0\0\n"])
@pytest.mark.parametrize("lost", [1, 20])
def test_a_torn_write_is_removed_as_a_whole(log, lost, tail):
    log.write_bytes(log.read_bytes()[:-lost] + tail)
    disk = Disk(str(log.parent))
    assert disk.recover() == FIRST
    disk.append(SECOND)
    assert disk.recover() == FIRST + SECOND


def test_damage_to_synced_records_is_an_error(log):
    log.write_bytes(log.read_bytes().replace(b"term", b"tern", 1))
    with pytest.raises(ValueError, match="damaged after byte 0"):
        Disk(str(log.parent)).recover()


def test_a_request_is_complete_with_its_last_byte():
    request = b"POST /cas/a HTTP/1.1\r\nContent-Length: 6\r\n\r\n[1, 2]"
    assert not any(split_request(request[:size]) for size in range(len(request)))
    assert parse_command(*split_request(request)) == ["cas", "a", 1, 2]


@pytest.mark.parametrize(
    ("path", "body"),
    [(b"/", b""), (b"/dance/a", b""), (b"/cas/a", b"[1]"), (b"/add/a", b"1"), (b"/read/" + b"a" * 999, b"")],
    ids=["path", "operation", "count", "type", "size"],
)
def test_a_bad_request_is_refused(path, body):
    with pytest.raises(ValueError):
        parse_command(b"POST %s HTTP/1.1" % path, body)


def test_a_duplicated_request_adds_its_element_once():
    store = Store(Raft(Settings(0, 1, 0.2, frozenset()), [], 0, lambda: 0))
    store.tick()
    for request, command in [(1, ["add", "a", 7]), (1, ["add", "a", 7]), (2, ["elements", "a"])]:
        store.submit(request, command)
        store.tick()
    assert store.answers == [(1, OK, None), (2, OK, [7])]
