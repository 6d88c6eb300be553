# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Transactions on several items in etcd.

The items of a key are etcd keys below it, and hold JSON. A transaction first reads all of them at one
revision. It then writes, on the condition that none of the items it uses has changed since, so that all its
reads and writes take effect at one instant.
"""

from __future__ import annotations

import base64
import json
from collections.abc import Callable
from functools import partial
from typing import Any, NamedTuple

from ansible_collections.foundation.testbed.roles.etcd.files.client_steps import (
    RANGE,
    TXN,
    Steps,
    encode,
    members,
)

Items = dict[str, Any]


class Effect(NamedTuple):
    """What a transaction does: its answer, the items to write, and further items that it depends on."""

    answer: Any
    writes: Items
    reads: frozenset[str] = frozenset()


class Refused(Exception):
    """The items do not allow the transaction."""


def _open(items: Items, accounts: Any) -> Effect:
    return Effect(accounts, {} if items else accounts)


def _transfer(items: Items, transfer: Any) -> Effect:
    payer, payee, amount = transfer
    if items.get(payer, 0) < amount:
        raise Refused("insufficient_funds")
    return Effect(transfer, {payer: items[payer] - amount, payee: items.get(payee, 0) + amount})


def _balances(items: Items, _: Any) -> Effect:
    return Effect(items, {})


def _txn(lists: Items, steps: Any) -> Effect:
    answer, writes = [], {}  # type: list[Any], Items
    for f, name, value in steps:
        content = writes.get(name, lists.get(name, []))
        if f == "append":
            writes[name] = [*content, value]
        answer.append([f, name, content if f == "r" else value])
    return Effect(answer, writes, frozenset(name for _, name, _ in steps))


def _rw_txn(registers: Items, steps: Any) -> Effect:
    answer, writes = [], {}  # type: list[Any], Items
    for f, name, value in steps:
        if f == "w":
            writes[name] = value
        answer.append([f, name, writes.get(name, registers.get(name))])
    return Effect(answer, writes, frozenset(name for _, name, _ in steps))


def _transaction(effect_of: Callable[[Items, Any], Effect], key: str, value: Any) -> Steps:
    """Read all items of a key, then write unless an item that matters has changed."""
    items, revisions = _items_of(key, (yield RANGE, members(key)))
    try:
        effect = effect_of(items, value)
    except Refused as refusal:
        return "fail", value, str(refusal)
    if not effect.writes:
        return "ok", effect.answer, None
    answer = yield TXN, _writing(key, effect, revisions)
    return ("ok", effect.answer, None) if answer.get("succeeded") else ("fail", value, "conflict")


def _items_of(key: str, body: Items) -> tuple[Items, dict[str, str]]:
    """Return the items of a key from an answer, and the revisions at which they were written."""
    items, revisions = {}, {}
    for pair in body.get("kvs", ()):
        name = base64.b64decode(pair["key"]).decode()[len(key) + 1 :]
        items[name], revisions[name] = json.loads(base64.b64decode(pair["value"])), pair["mod_revision"]
    return items, revisions


def _writing(key: str, effect: Effect, revisions: dict[str, str]) -> dict[str, Any]:
    """Return the body of a request that writes, unless an item has changed since it was read."""
    compare = [
        {
            "key": encode(f"{key}/{name}"),
            "target": "MOD",
            "result": "EQUAL",
            "mod_revision": revisions.get(name, "0"),
        }
        for name in sorted({*effect.writes, *effect.reads})
    ]
    puts = [
        {"requestPut": {"key": encode(f"{key}/{name}"), "value": encode(json.dumps(value))}}
        for name, value in effect.writes.items()
    ]
    return {"compare": compare, "success": puts}


TRANSACTIONS: dict[str, Callable[[str, Any], Steps]] = {
    name: partial(_transaction, effect_of)
    for name, effect_of in {
        "open": _open, "transfer": _transfer, "balances": _balances, "txn": _txn, "rw_txn": _rw_txn,
    }.items()
}  # fmt: skip
