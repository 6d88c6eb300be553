# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An in-process etcd with the parts that services and clients use: transactions, leases, ranges and watches.

A transaction is atomic, is guarded by its comparisons, and creates one revision, as in etcd. There is no
cluster. `fail` makes a later request end in an error.
"""

from __future__ import annotations

import asyncio
import base64
from collections.abc import AsyncIterator
from typing import Any

from testbed_service.etcd import COMPACTED, LeaseNotFound, failure_of


def _text(data: str) -> str:
    return base64.b64decode(data).decode()


def mentioned(path: str, body: Any) -> str:
    """Return the path of a request and all its keys, one per line."""
    lines, left = [path], [body]
    while left:
        match left.pop():
            case dict() as each:
                lines += [_text(each["key"])] if "key" in each else []
                left += each.values()
            case list() as some:
                left += some
    return "\n".join(lines)


class FakeEtcd:
    """Stands in for `testbed_service.etcd.Gateway`."""

    def __init__(self) -> None:
        self.revision, self.kvs, self.leases = 1, {}, {}  # type: int, dict[str, dict[str, Any]], dict[str, int]
        self.past: dict[int, dict[str, dict[str, Any]]] = {1: {}}
        self.log: list[list[dict[str, Any]]] = []
        self.asked: list[tuple[str, dict[str, Any]]] = []
        self.failing: list[tuple[str, Exception]] = []
        self.delay_s, self.leader = 0.0, "1"
        self.members: list[dict[str, Any]] = []
        self.compacted, self._granted = 0, 0
        self._news, self._cut = asyncio.Event(), False

    async def ask(self, path: str, body: dict[str, Any], timeout_s: float, writes: bool) -> dict[str, Any]:
        self.asked.append((path, body))
        await asyncio.sleep(self.delay_s)
        if self.failing and self.failing[0][0] in mentioned(path, body):
            raise self.failing.pop(0)[1]
        return getattr(self, f"_{path.rsplit('/', 1)[-1].replace('-', '_')}")(body)

    def fail(self, error: Exception, what: str = "") -> None:
        """Make the next request that mentions `what` in its path or keys fail without any effect."""
        self.failing.append((what, error))

    def _header(self, **more: Any) -> dict[str, Any]:
        return {"header": {"revision": str(self.revision)}, **more}

    def _range(self, body: dict[str, Any]) -> dict[str, Any]:
        first, end = _text(body["key"]), _text(body.get("range_end", ""))
        wanted = int(body.get("revision", self.revision))
        if wanted < self.compacted:
            raise failure_of(COMPACTED, writes=False)
        result = [
            kv
            for key, kv in sorted(self.past[wanted].items())
            if key == first or (end and first <= key < end)
        ]
        by = {"MOD": "mod_revision", "CREATE": "create_revision"}.get(body.get("sort_target", ""))
        if by:
            result.sort(key=lambda kv: int(kv[by]), reverse=body.get("sort_order") == "DESCEND")
        page = result[: int(body.get("limit", "0")) or None]
        more = {"more": True} if len(page) < len(result) else {}
        return self._header(**({"kvs": page, "count": str(len(page))} if page else {}), **more)

    def _status(self, _body: dict[str, Any]) -> dict[str, Any]:
        return {"header": {"member_id": "1"}, "leader": self.leader}

    def _list(self, _body: dict[str, Any]) -> dict[str, Any]:
        return {"header": {"member_id": "1"}, "members": self.members}

    def _transfer_leadership(self, body: dict[str, Any]) -> dict[str, Any]:
        self.leader = body["targetID"]
        return {}

    def _compaction(self, body: dict[str, Any]) -> dict[str, Any]:
        if int(body["revision"]) <= self.compacted:
            raise failure_of(COMPACTED, writes=True)
        self.compacted = int(body["revision"])
        return self._header()

    def _put(self, body: dict[str, Any]) -> dict[str, Any]:
        events: list[dict[str, Any]] = []
        self._step({"requestPut": body}, events)
        self._commit(events)
        return self._header()

    def _txn(self, body: dict[str, Any]) -> dict[str, Any]:
        succeeded = self._branch(body) == "success"
        steps = body["success"] if succeeded else body.get("failure", [])
        chosen = [self._branch(step["requestTxn"]) if "requestTxn" in step else None for step in steps]
        events: list[dict[str, Any]] = []
        responses = []
        for step, branch in zip(steps, chosen, strict=True):
            if branch is None:
                responses.append(self._step(step, events))
                continue
            inner = [self._step(each, events) for each in step["requestTxn"].get(branch, [])]
            answer = {"responses": inner, **({"succeeded": True} if branch == "success" else {})}
            responses.append({"response_txn": answer})
        self._commit(events)
        return self._header(responses=responses, **({"succeeded": True} if succeeded else {}))

    def _branch(self, txn: dict[str, Any]) -> str:
        return "success" if all(map(self._holds, txn.get("compare", []))) else "failure"

    def _holds(self, compare: dict[str, Any]) -> bool:
        held = self.kvs.get(_text(compare["key"]), {})
        if compare["target"] == "VALUE":
            return held.get("value") == compare["value"]
        field = {"CREATE": "create_revision", "MOD": "mod_revision"}[compare["target"]]
        revisions = int(held.get(field, "0")), int(compare[field])
        return {"EQUAL": int.__eq__, "GREATER": int.__gt__}[compare["result"]](*revisions)

    def _step(self, step: dict[str, Any], events: list[dict[str, Any]]) -> dict[str, Any]:
        ((kind, answer),) = step.items()
        key, number = _text(answer["key"]), str(self.revision + 1)
        before = self.kvs.get(key)
        if kind == "requestRange":
            end = _text(answer.get("range_end", ""))
            result = [
                kv for name, kv in sorted(self.kvs.items()) if name == key or (end and key <= name < end)
            ]
            return {"response_range": {"kvs": result} if result else {}}
        touched = [_text(event["kv"]["key"]) for event in events]
        assert key not in touched, f"duplicate key given in txn request: {key}"
        prev = {"prev_kv": before} if before else {}
        if kind == "requestDeleteRange":
            if not before:
                return {"response_delete_range": {}}
            del self.kvs[key]
            events.append({"type": "DELETE", "kv": {"key": answer["key"], "mod_revision": number}, **prev})
            return {"response_delete_range": {"deleted": "1", "prev_kvs": [before]}}
        if "lease" in answer and answer["lease"] not in self.leases:
            raise LeaseNotFound("lease-not-found")
        lease = {"lease": answer["lease"]} if "lease" in answer else {}
        created = before["create_revision"] if before else number
        version = int(before["version"]) + 1 if before else 1
        revisions = {"create_revision": created, "mod_revision": number, "version": str(version)}
        self.kvs[key] = {"key": answer["key"], "value": answer.get("value", ""), **revisions, **lease}
        events.append({"kv": self.kvs[key], **prev})
        return {"response_put": {}}

    def _commit(self, events: list[dict[str, Any]]) -> None:
        if events:
            self.revision += 1
            self.past[self.revision] = dict(self.kvs)
            self.log.append(events)
            news, self._news = self._news, asyncio.Event()
            news.set()

    def _grant(self, body: dict[str, Any]) -> dict[str, Any]:
        self._granted += 1
        lease = str(999 + self._granted)
        self.leases[lease] = int(body["TTL"])
        return self._header(ID=lease, TTL=body["TTL"])

    def _keepalive(self, body: dict[str, Any]) -> dict[str, Any]:
        ttl = self.leases.get(body["ID"])
        return {"result": self._header(ID=body["ID"], **({"TTL": str(ttl)} if ttl else {}))}

    def _revoke(self, body: dict[str, Any]) -> dict[str, Any]:
        if body["ID"] not in self.leases:
            raise LeaseNotFound("lease-not-found")
        del self.leases[body["ID"]]
        events: list[dict[str, Any]] = []
        for key in [key for key, kv in self.kvs.items() if kv.get("lease") == body["ID"]]:
            self._step({"requestDeleteRange": {"key": base64.b64encode(key.encode()).decode()}}, events)
        self._commit(events)
        return self._header()

    async def stream(self, path: str, body: dict[str, Any]) -> AsyncIterator[dict[str, Any]]:
        start = int(body["create_request"]["start_revision"])
        yield {"result": self._header(created=True)}
        if start < self.compacted:
            yield {"result": self._header(canceled=True, compact_revision=str(self.compacted))}
            return
        sent = start - 2
        while True:
            news = self._news
            while sent < len(self.log):
                events, sent = self.log[sent], sent + 1
                yield {"result": self._header(events=events)}
            await news.wait()
            if self._cut:
                self._cut = False
                raise OSError("cut")

    def again(self) -> FakeEtcd:
        """Make the store usable in another event loop."""
        self._news = asyncio.Event()
        return self

    def cut(self) -> None:
        """Break an open stream."""
        self._cut = True
        self._news.set()
