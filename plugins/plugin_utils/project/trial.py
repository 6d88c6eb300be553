# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Try a system's client against one server, without a lab."""

from __future__ import annotations

import asyncio
import contextlib
import socket
import tempfile
import time
from collections import Counter
from collections.abc import AsyncIterator, Callable, Iterator, Mapping
from importlib import import_module
from pathlib import Path
from typing import Any

from ...module_utils.checks.system import client_module
from ...module_utils.load.client_variables import VALUES, without_values
from ...module_utils.load.clients import Outcome, make_client
from ...module_utils.load.engine import GRACE_S
from ...module_utils.load.leader import CLAIMS
from ...module_utils.load.main import run_load
from ...module_utils.mistake import Mistake
from ...module_utils.words import listed
from ...module_utils.workload import Workload, workload_class
from ..inputs.exit_status import ExitStatus, failed_task
from ..inputs.fields import short_name
from ..inputs.printable import printable
from ..inputs.validation import InputError
from ..judge.checks import checkers_of
from ..records.history import read_with_parts
from ..system.client_source import described_module
from ..system.client_values import required_values
from ..system.clients import Sql
from ..system.systems import read_system
from .server_address import find_server

CONVERGING_S = 30.0
"""The time for a system that promises only to converge, as in a scenario."""
Finding = tuple[str, str]
"""What was tried, and what is wrong; nothing if it is right."""
# Title, operation, key, value; and the right outcome with its value or error.
SCRIPT: list[tuple[str, str, str, Any, str, Any]] = [
    ("read a missing key", "read", "a", None, "ok", None),
    ("write", "write", "a", 1, "ok", None),
    ("read what was written", "read", "a", None, "ok", 1),
    ("compare-and-set that matches", "cas", "a", [1, 2], "ok", None),
    ("compare-and-set that does not match", "cas", "a", [1, 3], "fail", "mismatch"),
    ("write a key with a slash", "write", "b/c", 4, "ok", None),
    ("read a key with a slash", "read", "b/c", None, "ok", 4),
    ("read another key with a slash", "read", "b/d", None, "ok", None),
]


class Relay:
    """Passes connections on to a server. Once `muted`, requests still arrive, but their answers are lost."""

    def __init__(self, host: str, port: int) -> None:
        self.place, self.muted, self.connections_while_muted = (host, port), False, 0

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Serve one connection."""
        self.connections_while_muted += self.muted
        with contextlib.closing(writer), contextlib.suppress(OSError, asyncio.CancelledError):
            answers, requests = await asyncio.open_connection(*self.place)
            with contextlib.closing(requests):
                await asyncio.gather(self._copy(reader, requests, False), self._copy(answers, writer, True))

    async def _copy(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter, lossy: bool) -> None:
        while data := await reader.read(65536):
            if not (lossy and self.muted):
                writer.write(data)
        if not (lossy and self.muted):
            writer.close()


class Trial:
    """The client of a system and a server for it; raises InputError if either is missing."""

    def __init__(
        self, name: str, address: str, timeout_s: float, variables: Mapping[str, Any] | None = None
    ) -> None:
        self.system, self.name, self.timeout_s = read_system(name), short_name(name), timeout_s
        self.host, self.port, self.unused = find_server(address, self.system, timeout_s)
        self.prefix, self.address = f"trial-{time.time_ns()}-", f"{self.host}:{self.port}"
        self.files = tempfile.TemporaryDirectory()
        VALUES.update(required_values(self.system.variables, variables or {}, "the trial"))
        try:
            self.module = (
                described_module(name, Path(self.files.name))
                if self.system.client
                else client_module(self.name)
            )
            if isinstance(self.system.client, Sql):  # it imports its library when it connects
                import_module({"postgresql": "psycopg2", "mysql": "pymysql"}[self.system.client.server])
        except ModuleNotFoundError as error:
            hint = "; install the testbed again with: pip install '.[clients]'" if self.system.client else ""
            raise InputError([f"the client of {name} needs the module {error.name}{hint}"]) from None
        except Exception as error:  # the user's code
            raise InputError(
                [f"the client of {name} does not import: {type(error).__name__}: {error}"]
            ) from None

    def findings(self) -> Iterator[Finding]:
        """Try everything."""
        yield from asyncio.run(self._one_at_a_time())
        for workload in self.system.workloads:
            yield f"{workload}, two clients at once", self._two_at_once(workload)

    def _mix(self, workload: str) -> dict[str, float]:
        mix, client = workload_class(workload, self.name).mix, self.system.client
        return {f: share for f, share in mix.items() if not client or f in (client.described or mix)}

    async def _one_at_a_time(self) -> list[Finding]:
        operations = {f for workload in self.system.workloads for f in self._mix(workload)}
        script = [step for step in SCRIPT if {step[1], "write"} <= operations]
        async with self._client(self.address) as client:
            findings = [(title, await self._step(client, *step)) for title, *step in script]
            findings += [(f, await self._state(client, f)) for f in self._of_nodes()]
        f = "write" if script else "read"
        return [
            *findings,
            ("a dead server", await self._dead_server(f)),
            ("no server", await self._no_server(f)),
        ]

    @contextlib.asynccontextmanager
    async def _client(self, address: str) -> AsyncIterator[Any]:
        if self.system.client:
            await asyncio.to_thread(self.module.testbed_warm_up, {"server": address}, {})
        client = make_client(self.module, {"server": address}, self.timeout_s, {})
        yield client
        await client.close()

    async def _invoke(self, client: Any, f: str, key: str, value: Any) -> Outcome:
        """Return the outcome of an operation; its type is `broken` if the client returns none."""
        call = asyncio.ensure_future(client.invoke(f, self.prefix + key, value))
        await asyncio.wait([call], timeout=self.timeout_s * (1 + GRACE_S))
        if call.cancel():
            return Outcome("broken", None, f"it ignores its timeout of {self.timeout_s:g} s", None)
        try:
            return Outcome(*(getattr(call.result(), field) for field in Outcome._fields))
        except Exception as error:
            return Outcome("broken", None, f"it raises {type(error).__name__}: {error}", None)

    async def _step(self, client: Any, f: str, key: str, value: Any, outcome: str, detail: Any) -> str:
        done = await self._invoke(client, f, key, value)
        if done.type != outcome or (outcome == "fail" and done.error != detail):
            return f"{_words(done)}; expected {outcome}" + (f" ({detail})" if outcome == "fail" else "")
        return (
            f"it returns {done.value!r}; expected {detail!r}" if f == "read" and done.value != detail else ""
        )

    def _of_nodes(self) -> list[str]:
        """Return the operations with which nodes ask a ready-made client about their server."""
        client = self.system.client
        return [f for f in ("health", *self.system.states) if client and f in (client.described or [f])]

    async def _state(self, client: Any, f: str) -> str:
        done = await self._invoke(client, f, "health", None)
        if done.type != "ok":
            return f"{_words(done)}; expected ok"
        is_unclear = f == "leader" and done.value not in CLAIMS
        return printable(f"it returns {done.value!r}; expected true or false") if is_unclear else ""

    async def _dead_server(self, f: str) -> str:
        relay = Relay(self.host, self.port)
        with contextlib.closing(await asyncio.start_server(relay.serve, "127.0.0.1")) as listener:
            async with self._client(f"127.0.0.1:{listener.sockets[0].getsockname()[1]}") as client:
                await self._invoke(client, "read", "e", None)
                relay.muted = True
                done = await self._invoke(client, f, "e", 5)
        async with self._client(self.address) as client:
            happened = (await self._invoke(client, "read", "e", None)).value == 5
        if done.type == "fail" and happened:
            return f"{_words(done)}, but the write happened; without an answer, return info"
        if relay.connections_while_muted > 1:
            return "it connects again and retries, so a write can happen twice"
        return "" if done.type in ("fail", "info") else f"{_words(done)}, although no answer arrived"

    async def _no_server(self, f: str) -> str:
        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            async with self._client(f"127.0.0.1:{closed.getsockname()[1]}") as client:
                done = await self._invoke(client, f, "f", 6)
        return "" if done.type == "fail" else f"{_words(done)}; expected fail, as nothing was sent"

    def _two_at_once(self, workload: str) -> str:
        """Run the workload for a moment with the real generator, and check its history."""
        if not self._mix(workload):
            return "system.yml describes none of its operations"
        with tempfile.TemporaryDirectory() as folder:
            run_load(self._program(workload), time.time_ns(), folder, self.module)
            operations, _parts = read_with_parts(Path(folder, "history.trial.jsonl"))
        errors = Counter(
            f"{one.f} fails with {one.error}"
            for one in operations
            if not one.answered and one.error != "conflict"
        )
        for error, _count in errors.most_common(1):
            return printable(error)
        for checker in checkers_of(self._promised(workload)).values():
            try:
                check = checker(operations, 0, False)
            except (TypeError, ValueError, LookupError, AttributeError) as problem:
                return printable(
                    f"a result has the wrong form for the check ({problem}); see docs/reference/workloads.md"
                )
            if check.verdict != "pass":
                reason = check.anomalies[0].message if check.anomalies else check.reason
                return printable(f"the client or the server is wrong: {reason}")
        return ""

    def _promised(self, workload: str) -> type[Workload]:
        return workload_class(workload, self.name).promising(self.system.promises.get(workload))

    def _program(self, workload: str) -> dict[str, Any]:
        promised = self._promised(workload)
        final_read_s = max(3 * self.timeout_s, CONVERGING_S * promised.terms().converges)
        return {
            "generator": "trial", "system": self.name, "workload": workload, "seed": 1, "index": 0,
            "generators": 1, "closed": True, "levels": [[0, 2], [0.4, 2]], "think_time_s": 0.002, "keys": 2,
            "operations_per_key": 200, "mix": self._mix(workload), "namespace": f"{self.prefix}{workload}/",
            "operation_timeout_s": 3 * self.timeout_s, "final_read_timeout_s": final_read_s,
            "promise": promised.promise, "replicas": {"server": self.address},
            "clients": [{"name": "any", "pinned": False, "weight": 1, "endpoints": {"server": self.address}}],
        }  # fmt: skip


def _words(done: Outcome) -> str:
    error = f" ({done.error})" if done.error else ""
    return printable(done.error if done.type == "broken" else f"it returns {done.type}{error}")


def try_client(
    system: str,
    server: str,
    timeout_s: float,
    show: Callable[[str], None],
    variables: Mapping[str, Any] | None = None,
) -> dict[str, Any]:
    """Try a client, show one line for each attempt, and return the task's result; raises InputError."""
    described = read_system(system)
    described.require_load()
    if described.has_load and not described.workloads:
        raise InputError(
            Mistake(
                "system",
                given=f"{system}, which has no client",
                advice="`testbed run` tries its load and checks",
            )
        )
    trial = Trial(system, server, timeout_s, variables)
    if trial.unused:
        show(f"Only host and port of the URL are used, not its {listed(trial.unused)}.")
    with trial.files:
        findings = dict(trial.findings())
    for title, problem in findings.items():
        show(f"WRONG  {title}: {without_values(problem)}" if problem else f"ok     {title}")
    if wrong := sum(map(bool, findings.values())):
        message = f"{wrong} of {len(findings)} attempts went wrong"
        return {"changed": True, **failed_task(message, ExitStatus.VERDICT_FAIL)}
    return {"changed": True}
