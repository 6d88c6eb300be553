# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""etcd's client keeps a watch open between operations, and passes on exactly what the member sends."""

from __future__ import annotations

import asyncio
import contextlib
import json
import re

from ansible_collections.foundation.testbed.roles.etcd.files import client as etcd
from ansible_collections.foundation.testbed.roles.etcd.files.client_steps import encode

NO_LEADER = {"message": "etcdserver: no leader"}


def events(*revisions, **more):
    listed = [{"kv": {"key": encode("k/7"), "mod_revision": str(at)}, **more} for at in revisions]
    return {"result": {"events": listed}}


class Gateway:
    """Answers each watch with the next of some lists of lines, in chunks that end within a line."""

    def __init__(self, *scripts, read=None):
        self.scripts = list(scripts)
        self.read = json.dumps(read or {"header": {}}).encode()
        self.start_revisions = []

    async def serve(self, reader, writer):
        with contextlib.closing(writer), contextlib.suppress(EOFError, OSError, asyncio.CancelledError):
            while head := await reader.readuntil(b"\r\n\r\n"):
                body = json.loads(await reader.readexactly(int(re.findall(rb"Length: (\d+)", head)[0])))
                writer.write(b"HTTP/1.1 200 OK\r\n" + self.answer(body))

    def answer(self, body):
        if "create_request" not in body:
            return b"Content-Length: %d\r\n\r\n%s" % (len(self.read), self.read)
        self.start_revisions.append(int(body["create_request"]["start_revision"]))
        text = "".join(f"{json.dumps(line)}\n" for line in self.scripts.pop(0)).encode()
        chunks = (b"%x\r\n%s\r\n" % (len(part), part) for part in (text[:9], text[9:]))
        return b"Transfer-Encoding: chunked\r\n\r\n" + b"".join(chunks)

    def watch(self, *positions, nodes=("n1",)):
        """Return the completions of one session's watches after these positions."""
        return asyncio.run(self._watch(positions, nodes))

    async def _watch(self, positions, nodes):
        async with await asyncio.start_server(self.serve, "127.0.0.1") as server:
            address = f"127.0.0.1:{server.sockets[0].getsockname()[1]}"
            client = etcd.Client(dict.fromkeys(nodes, address), 20, {})
            answers = [await client.invoke("watch", "k", {"session": "a", "after": at}) for at in positions]
            etcd._WATCHES.pop(("k", "a")).close()
            await client.close()
        return answers


def test_events_are_neither_sorted_nor_filtered():
    (answer,) = Gateway([events(6, 3), events(6, type="DELETE")]).watch(4)
    assert answer.value["events"] == [[6, "append", 7], [3, "append", 7], [6, "delete", 7]]


def test_a_session_keeps_its_watch_until_it_asks_for_another_position():
    gateway = Gateway([events(6)], [events(3)])
    assert [len(answer.value["events"]) for answer in gateway.watch(4, 6, 2)] == [1, 0, 1]
    assert gateway.start_revisions == [5, 3]


def test_after_a_compaction_a_session_resumes_at_the_oldest_revision_that_is_kept():
    gateway = Gateway([events(6), {"result": {"canceled": True, "compact_revision": "9"}}], [events(9)])
    assert [answer.value.get("compacted") for answer in gateway.watch(4, 6, 8)] == [None, 8, None]
    assert gateway.start_revisions == [5, 9]


def test_a_watch_that_ends_with_an_error_fails_and_is_opened_again():
    gateway = Gateway([{"error": {"message": "transport is closing"}}], [events(6)])
    assert [answer.error for answer in gateway.watch(4, 4)] == ["connection-lost", None]


def test_a_pinned_session_outlives_the_errors_of_its_member():
    gateway = Gateway([events(6)], read=NO_LEADER)
    assert [answer.error for answer in gateway.watch(4, 6, 6)] == [None, "no-leader", "no-leader"]
    assert gateway.start_revisions == [5]


def test_any_other_session_resumes_on_the_next_member():
    gateway = Gateway([events(6)], [events(8)], read=NO_LEADER)
    assert [answer.node for answer in gateway.watch(4, 6, 6, nodes=("n1", "n2"))] == ["n1", "n1", "n2"]
    assert gateway.start_revisions == [5, 7]
