# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The HTTP layer of a service: every request is checked against the contract before a handler gets it.

A handler is `async def handler(arguments) -> Answer`. It does not deal with HTTP or schemas, and raises
`Problem` for errors.
"""

from __future__ import annotations

import json
import logging
import math
import re
import time
from collections.abc import Awaitable, Callable, Iterable, Mapping
from typing import Any, NamedTuple
from urllib.parse import unquote

from aiohttp import web
from testbed_service import problems
from testbed_service.contract import Contract, Invalid, Operation
from testbed_service.problems import Problem

MAX_BODY_BYTES = 64 * 1024
EXACT = 2**53
"""Up to this value, floating-point numbers represent all integers exactly."""
LOG = logging.getLogger(__name__)


class Arguments(NamedTuple):
    """The input of a handler: parameters by name, and the body."""

    parameters: dict[str, Any]
    body: Any


class Answer(NamedTuple):
    """The result of a handler."""

    status: int
    body: Any = None


Handler = Callable[[Arguments], Awaitable[Answer]]
Application = Callable[[web.BaseRequest], Awaitable[web.StreamResponse]]
"""A handler for the low-level server of aiohttp."""
Observer = Callable[[str, int, float], None]
"""Called for every request with the operation, the status and the duration in seconds."""


def application(
    contract: Contract,
    handlers: Mapping[str, Handler],
    observe: Observer = lambda *_: None,
    check_answers: bool = False,
) -> Application:
    """Return an application that serves every operation of the contract; each must have a handler."""
    different = set(contract.operations) ^ set(handlers)
    if different:
        raise ValueError(f"operations without a handler, or handlers without an operation: {different}")
    router = _Router(
        _Face(operation, handlers[name], observe, check_answers)
        for name, operation in contract.operations.items()
    )
    return router.serve


class _Router:
    """Finds the operation of a request. The routes and middleware of aiohttp 3.8 take a third of its time."""

    def __init__(self, faces: Iterable[_Face]) -> None:
        self._paths: dict[re.Pattern[str], dict[str, _Face]] = {}
        for face in faces:
            pattern = re.sub(r"\\{(\w+)\\}", r"(?P<\1>[^/]+)", re.escape(face.operation.path))
            self._paths.setdefault(re.compile(pattern), {})[face.operation.method] = face

    async def serve(self, request: web.BaseRequest) -> web.Response:
        """Answer one request; unexpected errors become problem documents, too."""
        try:
            return await self._route(request)
        except Exception:
            LOG.exception("%s %s", request.method, request.path)
            return _problem(Problem("internal", "see the journal of the service"))

    async def _route(self, request: web.BaseRequest) -> web.Response:
        path = request.rel_url.raw_path
        for pattern, faces in self._paths.items():
            if not (match := pattern.fullmatch(path)):
                continue
            if request.method in faces:
                in_path = {name: unquote(text) for name, text in match.groupdict().items()}
                return await faces[request.method].serve(request, in_path)
            allowed = ",".join(sorted(faces))
            response = _problem(Problem("method-not-allowed", f"allowed: {allowed}"))
            response.headers["Allow"] = allowed
            return response
        return _problem(Problem("unknown-path", "Not Found"))


class _Face:
    """The HTTP side of one operation."""

    def __init__(
        self, operation: Operation, handler: Handler, observe: Observer, check_answers: bool
    ) -> None:
        self.operation, self.handler = operation, handler
        self.observe, self.check_answers = observe, check_answers

    async def serve(self, request: web.BaseRequest, in_path: dict[str, str]) -> web.Response:
        """Answer one request, given the parameters in its path."""
        began = time.perf_counter()
        try:
            answer = await self.handler(await self._arguments(request, in_path))
            response = _json(answer.status, answer.body)
        except Problem as problem:
            response = _problem(problem)
        if self.check_answers:
            self._check(response)
        self.observe(self.operation.name, response.status, time.perf_counter() - began)
        return response

    async def _arguments(self, request: web.BaseRequest, in_path: dict[str, str]) -> Arguments:
        try:
            query: dict[str, list[str]] = {}
            for name, value in request.query.items() if "?" in request.raw_path else ():
                query.setdefault(name, []).append(value)
            parameters = self.operation.arguments(in_path, query)
            body = await self._body(request)
        except Invalid as invalid:
            errors = [{"where": where, "what": what} for where, what in invalid.mistakes]
            raise Problem("invalid-request", str(invalid), errors=errors) from None
        return Arguments(parameters, body)

    async def _body(self, request: web.BaseRequest) -> Any:
        if self.operation.body is None:
            if request.can_read_body and await _read(request):
                raise Problem("invalid-request", "this operation accepts no body")
            return None
        if not _says_json(request):
            raise Problem("unsupported-media-type", f"the body is {request.content_type[:100]}")
        body = _parsed(await _read(request))
        self.operation.check_body(body)
        return body

    def _check(self, response: web.Response) -> None:
        json_text = response.text if response.content_type.endswith("json") else None
        body = json.loads(json_text) if json_text else None
        wrong = self.operation.wrong_answer(response.status, response.content_type, body)
        if wrong:
            raise AssertionError(wrong)


async def _read(request: web.BaseRequest) -> bytes:
    """Return the body of a request; raises Problem if it is too large."""
    if request.headers.get("Expect", "").lower() == "100-continue" and request.transport:
        request.transport.write(b"HTTP/1.1 100 Continue\r\n\r\n")
    body = b""
    while not request.content.at_eof():
        body += await request.content.readany()
        if len(body) > MAX_BODY_BYTES:
            raise Problem("too-large", f"a body may have at most {MAX_BODY_BYTES} bytes")
    return body


def _says_json(request: web.BaseRequest) -> bool:
    """Whether the body is JSON. The parser of `request.content_type` takes a sixth of a request's time."""
    return request.headers.get("Content-Type", "").partition(";")[0].strip().lower() == "application/json"


def _parsed(data: bytes) -> Any:
    try:
        return _DECODER.decode(data.decode("utf-8"))
    except (ValueError, RecursionError) as error:
        raise Problem("invalid-request", f"the body is not JSON: {str(error)[:100]}") from None


def _number(text: str) -> float | int:
    """Parse a number as JSON Schema does: 99.0 is the integer 99. Raises ValueError if it is too large."""
    value = float(text)
    if not math.isfinite(value):
        raise ValueError(f"the number {text[:40]} is too large")
    return int(value) if value.is_integer() and abs(value) <= EXACT else value


def _no_constant(name: str) -> Any:
    raise ValueError(f"{name} is not JSON")


_DECODER = json.JSONDecoder(parse_constant=_no_constant, parse_float=_number)


def _json(status: int, body: Any) -> web.Response:
    if body is None:
        return web.Response(status=status)
    if isinstance(body, bytes):
        return web.Response(status=status, body=body, content_type="text/plain", charset="utf-8")
    return web.Response(status=status, text=json.dumps(body), content_type="application/json")


def _problem(problem: Problem) -> web.Response:
    text = json.dumps(problem.document)
    return web.Response(status=problem.status, text=text, content_type=problems.MEDIA_TYPE)
