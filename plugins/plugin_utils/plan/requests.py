# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The requests of a ready-made client as `run.json` has them: with placeholders, without secrets. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from ...module_utils.cluster_view import ClusterView
from ...module_utils.load.placeholders import PLACEHOLDER
from ..inputs.secrets import HIDDEN, is_certain_secret, is_secret, text_without_secrets

_PLAIN = ("method", "each", "action", "queue")


def used_requests(plan: Mapping[str, Any], cluster: ClusterView) -> dict[str, dict[str, Any]]:
    """Return the requests by operation: under "" the usual ones, and by name those of groups that differ."""
    described = cluster.described.get(plan["scenario"]["system"])
    if not described:
        return {}
    groups = (each for part in plan["load"] for each in part["clients"] if each["options"].get("operations"))
    clients = {"": described.client} | {
        each["name"]: described.client_with(each["options"]) for each in groups
    }
    return {name: _requests(client.settings.get("operations", {})) for name, client in clients.items()}


def _requests(operations: Mapping[str, Any]) -> dict[str, Any]:
    return {name: _request(operation) for name, operation in operations.items()}


def _request(operation: Mapping[str, Any]) -> dict[str, Any]:
    words = operation.get("command", [])
    request = {key: operation.get(key) for key in _PLAIN} | {
        "path": _path(operation.get("path", "")),
        "body": _data("", operation.get("body")),
        "sql": [text_without_secrets(each) for each in operation.get("sql") or ()],
        "steps": _requests(operation.get("steps") or {}),
        "command": [_word(before, word) for before, word in zip(["", *words], words, strict=False)],
    }
    return {key: value for key, value in request.items() if value}


def _path(target: str) -> str:
    path, mark, query = target.partition("?")
    query = re.sub(r"([^&=]*)=([^&]*)", lambda pair: f"{pair[1]}={_data(pair[1], pair[2])}", query)
    return "/".join(_word("", part) for part in path.split("/")) + mark + query


def _word(before: object, word: Any) -> Any:
    return HIDDEN if is_certain_secret(before, word) and not PLACEHOLDER.fullmatch(str(word)) else word


def _data(name: str, value: Any) -> Any:
    """Return a part of a body; only a placeholder shows that a field such as `key` is no secret."""
    if is_secret(name, value) and not PLACEHOLDER.search(str(value)):
        return HIDDEN
    if isinstance(value, dict):
        return {key: _data(key, item) for key, item in value.items()}
    if isinstance(value, list):
        return [_data(name, item) for item in value]
    return text_without_secrets(value) if isinstance(value, str) else value
