# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The names of calls, and which calls may write. Pure."""

from __future__ import annotations

import re
from collections.abc import Sequence

from ..values import described, quoted

MAX_LENGTH = 100
LOGIN = "login"
POSITION_PREFIX = "port "
_NAME = re.compile(rf"[A-Za-z][A-Za-z0-9 _./*-]{{0,{MAX_LENGTH - 1}}}")
_ONLY_READS = re.compile(
    rf"(?:{LOGIN}|GET|HEAD|OPTIONS|SELECT|SHOW|BEGIN|START|ROLLBACK|SAVEPOINT|RELEASE|PREPARE|DEALLOCATE|DISCARD"
    r"|SET SESSION|PING|AUTH|HELLO|CLIENT|INFO|MULTI|EXISTS|TYPE|KEYS|P?TTL|(?:UN)?WATCH|P?(?:UN)?SUBSCRIBE"
    r"|H?M?GET|HGETALL|[HSZ]?SCAN|[HLX]LEN|[SZ]CARD|LINDEX|SMEMBERS|[LXZ](?:REV)?RANGE(?:BY\w+)?)(?: |$)"
)


def may_write(name: str) -> bool:
    """Return whether a call may change data. That decides only the order in which calls are tried."""
    return not _ONLY_READS.match(name)


def by_position(port: int, position: int) -> str:
    """Return the name of a call that is not understood."""
    return f"{POSITION_PREFIX}{port} call {position}"


def principal(names: Sequence[str]) -> str:
    """Return the name of commands that are sent together: the first write, or else the last command."""
    if not names:
        return ""
    return next(filter(may_write, names), names[-1])[:MAX_LENGTH]


def is_name(value: object) -> bool:
    """Return whether a value has the form of a call's name."""
    return isinstance(value, str) and bool(_NAME.fullmatch(value)) and value == " ".join(value.split())


@described({"type": "string", "examples": ["INSERT INTO orders", "POST /charges/*", "port 443 call 2"]})
def parse_name(value: object) -> str:
    """Return the name of a call; raises ValueError."""
    name = " ".join(value.split()) if isinstance(value, str) else ""
    if not is_name(name):
        raise ValueError(
            f"given {quoted(value)}; allowed: a name that `action: trace` lists, such as 'INSERT INTO orders'"
        )
    return name
