# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Send one operation of a system's client to this node's own server, for an operator's action."""

from __future__ import annotations

import asyncio
from typing import Any

from ..checks.system import client_module, warm_up
from ..load.client_settings import own_server
from ..load.clients import make_client

# The end of the action comes first.
TIMEOUT_S = 3600.0


def main(system: str, operation: str) -> int:
    """Print the answer or the error, and return the exit status."""
    warm_up(system)
    answer = asyncio.run(_invoke(system, operation))
    print(answer.error or ("" if answer.value is None else answer.value))
    return int(answer.type != "ok")


async def _invoke(system: str, operation: str) -> Any:
    client = make_client(client_module(system), own_server(system), TIMEOUT_S, {})
    try:
        return await client.invoke(operation, "testbed-action", None)
    finally:
        await client.close()
