# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What operations of several requests to etcd's gateway have in common.

Each operation is a generator that yields requests and receives their answers. Only its last request changes
anything, so after an error in an earlier one the operation has certainly failed.
"""

from __future__ import annotations

import base64
from collections.abc import Generator
from typing import Any, Optional

from ansible_collections.foundation.testbed.plugins.module_utils.load.filler import filler

FILLERS = "~fillers/"
RANGE, PUT, TXN = "/v3/kv/range", "/v3/kv/put", "/v3/kv/txn"
Request = tuple[str, dict[str, Any]]
Result = tuple[str, Any, Optional[str]]
Steps = Generator[Request, dict[str, Any], Result]


def encode(value: Any) -> str:
    """Encode a key or value for the gateway."""
    return base64.b64encode(str(value).encode()).decode()


def with_filler(path: str, body: dict[str, Any], size: int) -> Request:
    """Return a request that, if it puts a key, also puts a filler in the same transaction.

    The filler has a key of its own, so that comparisons and reads stay small.
    """
    transaction = {"success": [{"requestPut": body}]} if path == PUT else body
    puts = [each["requestPut"] for each in transaction.get("success", ()) if "requestPut" in each]
    if not (size and puts):
        return path, body
    put = {"key": encode(FILLERS + base64.b64decode(puts[0]["key"]).decode()), "value": encode(filler(size))}
    return TXN, {**transaction, "success": [*transaction["success"], {"requestPut": put}]}


def members(key: str) -> dict[str, str]:
    """Return the range of all keys that start with the object's key and a slash."""
    return {"key": encode(f"{key}/"), "range_end": encode(f"{key}0")}  # 0 comes after the slash
