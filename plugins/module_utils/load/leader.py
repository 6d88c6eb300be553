# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Clients that follow the leader (`to: leader`), which they find with the operation `leader`."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Mapping
from typing import Any, Callable, Optional

from .clients import Group, Outcome

CLAIMS = (True, False, None)
"""What the operation may return; 1 and 0 are equal to the first two."""
ASK_EVERY_S = 0.2
WAIT_S, POLL_S = 0.5, 0.02
"""How long an operation waits for a leader, which is less than the engine's grace; and how often it looks."""


class Claims:
    """Asks each node again and again whether it is the leader. A node that does not answer is none."""

    def __init__(self, clients: Mapping[str, Any]) -> None:
        self._clients, self._only_one, self._error = clients, False, ""
        self._claims: dict[str, Optional[bool]] = {}
        self._tasks = [asyncio.ensure_future(self._watch(node)) for node in clients]

    async def _watch(self, node: str) -> None:
        while self._tasks:
            claims = self._claims  # an answer counts only for the phase in which it was asked for
            try:
                answer = await self._clients[node].invoke("leader", "testbed-health", None)
                is_clear = answer.type == "ok" and answer.value in CLAIMS
                claims[node] = bool(answer.value) if is_clear else None
                self._error = answer.error or "the answer is neither true nor false"
            except Exception as error:  # the user's code
                claims[node], self._error = None, type(error).__name__
            await asyncio.sleep(ASK_EVERY_S)

    @property
    def leaders(self) -> list[str]:
        """The nodes that may get operations now."""
        leaders = [node for node, claim in self._claims.items() if claim]
        is_settled = len(leaders) == 1 and len(self._claims) == len(self._clients)
        return leaders if is_settled or not self._only_one else []

    @property
    def problem(self) -> str:
        """Why no node may get operations."""
        claims = list(self._claims.values())
        if set(claims) == {None}:
            return f"no node answers the operation leader: {self._error}"
        return "several leaders" if claims.count(True) > 1 else "no leader"

    def require_one(self) -> None:
        """From now on, accept only a sole leader: a deposed one has writes that it is about to discard."""
        if not self._only_one:
            self._only_one = True
            self._claims = {}

    async def close(self) -> None:
        """Stop asking, and close the connections."""
        tasks, self._tasks = self._tasks, []
        for task in tasks:
            task.cancel()
        await _close_all(self._clients if tasks else {})


class LeaderClient:
    """Sends to the first of its nodes that claims to be the leader; after an error, that node comes last."""

    def __init__(self, nodes: list[str], claims: Claims, client_of: Callable[[str], Any]) -> None:
        self._nodes, self._claims, self._client_of = nodes, claims, client_of
        self._clients: dict[str, Any] = {}

    @property
    def node(self) -> Optional[str]:
        """The node that gets the next operation, if there is one."""
        leaders = self._claims.leaders
        return next((node for node in self._nodes if node in leaders), None)

    async def invoke(self, f: str, key: str, value: Any) -> Any:
        """Send one operation, once."""
        now_s = asyncio.get_running_loop().time
        until_s = now_s() + WAIT_S
        while (node := self.node) is None:
            if now_s() >= until_s:
                return Outcome("fail", value, self._claims.problem, None)
            await asyncio.sleep(POLL_S)
        if node not in self._clients:
            self._clients[node] = self._client_of(node)
        outcome = await self._clients[node].invoke(f, key, value)
        if outcome.type != "ok":
            self._nodes.sort(key=lambda each: each == node)
        return outcome

    async def close(self) -> None:
        """Close all connections."""
        await self._claims.close()
        await _close_all(self._clients)


async def _close_all(clients: Mapping[str, Any]) -> None:
    for client in clients.values():
        with contextlib.suppress(Exception):
            await client.close()


class LeaderGroup(Group):
    """A client group that follows the leader. Its slots spread over several nodes that claim to be it."""

    _claims: Optional[Claims] = None

    def _client(self, endpoints: dict[str, str]) -> Any:
        self._claims = self._claims or Claims({node: self._client_of(node) for node in endpoints})
        return LeaderClient(list(endpoints), self._claims, self._client_of)

    def _client_of(self, node: str) -> Any:
        return super()._client({node: self._spec["endpoints"][node]})

    def end_load(self) -> None:
        """Let the final read wait for a sole leader."""
        if self._claims:
            self._claims.require_one()
