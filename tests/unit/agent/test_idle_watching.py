# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A run's agent sleeps until there is something to note, and misses nothing by that."""

from __future__ import annotations

import asyncio
import contextlib
import socket
import time
from concurrent.futures import ThreadPoolExecutor
from ipaddress import IPv4Interface
from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent import checking, cli, runner
from ansible_collections.foundation.testbed.plugins.module_utils.checks.traffic import Traffic
from ansible_collections.foundation.testbed.plugins.module_utils.load.early_end import EarlyEnd
from ansible_collections.foundation.testbed.plugins.module_utils.waiting import wait_until


@pytest.fixture
def traffic():
    try:
        watcher = Traffic()
    except PermissionError:
        pytest.skip("a packet socket needs root")
    with contextlib.closing(watcher):
        yield watcher


@contextlib.contextmanager
def server(address, kind):
    with socket.socket(socket.AF_INET, kind) as own:
        own.bind((address, 0))
        yield own


def test_the_destinations_of_datagrams_and_of_new_connections_are_noticed(traffic):
    def are_noticed():
        with server("127.62.0.2", socket.SOCK_DGRAM) as receiver:
            receiver.sendto(b"x", receiver.getsockname())
        with server("127.62.0.3", socket.SOCK_STREAM) as listener:
            listener.listen()
            socket.create_connection(listener.getsockname()).close()
        return traffic.destinations() >= {"127.62.0.2", "127.62.0.3"}

    assert wait_until(are_noticed, 10)


def test_addresses_are_read_at_first_after_a_change_and_after_a_failed_look(monkeypatch):
    kernel, notices = socket.socketpair()
    looks = [["10.0.0.9/24"], OSError(), []]
    noted = []

    def look():
        if isinstance(answer := looks.pop(0), OSError):
            raise answer
        return list(map(IPv4Interface, answer))

    def clear():
        with contextlib.suppress(BlockingIOError):
            notices.recv(9, socket.MSG_DONTWAIT)

    changes = SimpleNamespace(fileno=notices.fileno, close=notices.close, clear=clear)
    monkeypatch.setattr(checking, "AddressChanges", lambda: changes)
    monkeypatch.setattr(checking, "announced_addresses", look)
    monkeypatch.setattr(checking, "LOOK_S", 0.01)
    ledger = SimpleNamespace(write=lambda _event, addresses: noted.append(addresses))
    over = checking.Over()
    with kernel, ThreadPoolExecutor() as pool:
        pool.submit(checking._note_floating_addresses, {"nodes": {}, "floating": ["10.0.0.9"]}, ledger, over)
        try:
            assert wait_until(lambda: bool(noted), 10)
            time.sleep(0.1)
            assert len(looks) == 2
            kernel.send(b"!")
            assert wait_until(lambda: noted == [["10.0.0.9"], []], 10)
        finally:
            over.set()


@pytest.mark.parametrize(("early_s", "woken_s"), [(0.2, [0.1, 0.2, 0.2]), (9.0, [0.1, 0.3, 0.5])])
def test_only_an_early_end_of_the_load_cuts_a_sleep_short(tmp_path, early_s, woken_s):
    EarlyEnd(early_s).write(tmp_path)
    agent = runner.Agent(tmp_path, {"start_wall_ns": time.time_ns(), "node": "n1", "duration_s": 0.4})

    async def sleep():
        return await asyncio.gather(*map(agent._until, (0.1, 0.3, 0.5)))

    assert asyncio.run(sleep()) == woken_s
    assert agent.clock.now_s() >= woken_s[-1]


@pytest.mark.parametrize(
    ("files", "is_needed"),
    [
        ([], False),
        (["runs/r/done.json", "runs/r/collected"], False),
        (["runs/r/done.json"], True),
        (["runs/r/collected"], True),
        (["undo/r.fault.json"], True),
        (["undo/.r.fault.json.new"], True),
    ],
)
def test_a_boot_skips_the_recovery_only_if_no_fault_or_run_is_left(tmp_path, files, is_needed):
    for name in files:
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch()
    assert cli.may_need_recovery(tmp_path / "runs", [tmp_path / "undo"]) is is_needed
