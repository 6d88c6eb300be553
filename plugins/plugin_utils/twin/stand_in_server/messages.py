# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An HTTP request and its answer, as the stand-ins see them. Pure."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

_HOST_NAME = re.compile(r"(?=.{1,253}\Z)([a-z0-9_-]{1,63}\.)+[a-z][a-z0-9-]{0,62}")


@dataclass(frozen=True)
class Request:
    """A request from the address `caller`. Its path and its body may hold secrets."""

    caller: str
    host: str
    method: str
    path: str = field(repr=False)
    body: bytes = field(default=b"", repr=False)
    agent: str = ""


@dataclass(frozen=True)
class Answer:
    """An answer, without the headers that describe its body."""

    status: int
    body: bytes = b""
    content_type: str = "text/plain"
    headers: Mapping[str, str] = field(default_factory=dict)


def json_answer(status: int, content: Mapping[str, Any], **headers: str) -> Answer:
    """Return an answer in JSON. Clients in shell read it with patterns, so it has Let's Encrypt's layout."""
    content_type = "application/json" if status < 400 else "application/problem+json"
    return Answer(status, json.dumps(content, indent=2).encode(), content_type, headers)


def is_host_name(text: str) -> bool:
    """Return whether a text is a name in lower case with a domain, which is safe in any file."""
    return bool(_HOST_NAME.fullmatch(text))
