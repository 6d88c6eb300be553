# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The writes and the final read of streams in etcd. Each item is a key, and a position is a revision."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ansible_collections.foundation.testbed.roles.etcd.files.client_objects import elements
from ansible_collections.foundation.testbed.roles.etcd.files.client_steps import PUT, Steps, encode

DELETE = "/v3/kv/deleterange"


def append(key: str, value: dict[str, int]) -> Steps:
    """Create the key of an item."""
    answer = yield PUT, {"key": encode(f"{key}/{value['item']}")}
    return "ok", {**value, "position": int(answer["header"]["revision"])}, None


def delete(key: str, value: dict[str, int]) -> Steps:
    """Delete the key of an item; if there is none, etcd makes no revision."""
    answer = yield DELETE, {"key": encode(f"{key}/{value['item']}")}
    if not int(answer.get("deleted", 0)):
        return "fail", value, "absent"
    return "ok", {**value, "position": int(answer["header"]["revision"])}, None


STREAMS: dict[str, Callable[[str, Any], Steps]] = {"append": append, "delete": delete, "items": elements}
