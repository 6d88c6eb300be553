# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ask one named check once. A check lists what it looks for: rows, entries or lines of output."""

from __future__ import annotations

import contextlib
import http.client
import shutil
import time
from collections.abc import Mapping
from typing import Any, NamedTuple, Optional

from ..load.client_variables import without_values
from ..oci import root
from ..oci.installed import spec_of
from ..oci.runtime_config import PATH
from .answers import is_none, size_of
from .exactly_once import compare_ids
from .executing import PASSWORD, Ended, Stop, execute, password_environment
from .sighting import FOUND, MOST_OUTPUT, NOTHING, SOMETIMES, UNABLE, UNDECIDED, Result, Sighting
from .sql import PROGRAMS, PSQL, Table, sql_command, tables_in
from .sql_login import PREFIXES

Check = Mapping[str, Any]
"""A check as in the plan. After the load, one that `lists_ids` also has what was `acknowledged`."""
MOST_BODY_BYTES = 2**20
MAX_LISTING_BYTES = 8 * 2**20
LISTING_TOO_LONG = (
    f"its answer is longer than {MAX_LISTING_BYTES // 2**20} MiB. "
    "List only the ids; `testbed reset` erases those of earlier runs."
)
MAX_ERROR_PART = 300
NO_QUERY_RAN = (
    "no query ran. A `--` comment or a backslash command may have swallowed it; "
    "in YAML, `|` keeps line breaks and `>` does not."
)


class _Answer(NamedTuple):
    """The result of a check that lists violations, and the text that it follows from."""

    result: Result
    text: str
    is_cut: bool


def ask(check: Check, system: str, variables: Mapping[str, str], stop: Stop = bool) -> Sighting:
    """Return what a check sees on this host now."""
    try:
        if check.get("lists_ids"):
            result = _of_listing(check, _answer(check, system, variables, stop, MAX_LISTING_BYTES))
        else:
            result = _answer(check, system, variables, stop, MOST_BODY_BYTES).result
    except (OSError, RuntimeError, LookupError, http.client.HTTPException) as error:
        result = Result(UNABLE, str(error) or type(error).__name__)
    return Sighting(check["name"], check["rule"], *result)


def _answer(check: Check, system: str, variables: Mapping[str, str], stop: Stop, max_bytes: int) -> _Answer:
    violated_status = check.get("violated_status")
    ignores_zero = check["rule"] == SOMETIMES
    if check.get("http"):
        status, body = _get(check, variables["TESTBED_ADDRESS"], max_bytes)
        text = without_values(body.decode(errors="replace"))
        return _Answer(of_response(status, text, violated_status, ignores_zero), text, len(body) >= max_bytes)
    if check.get("sql"):
        words, login = _query(check, system)
        ended = execute(system, words, login, check["timeout_s"], stop, max_bytes)
        result = of_rows(words[0], ended, ignores_zero)
    else:
        variables = {**variables, **password_environment(check)}
        ended = execute(system, check["command"], variables, check["timeout_s"], stop, max_bytes)
        result = of_command(ended, violated_status, ignores_zero)
    return _Answer(result, ended.output, ended.is_cut)


def _of_listing(check: Check, answer: _Answer) -> Result:
    """Return the result of a check that lists ids. Before the load, it only has to answer."""
    if answer.result.result == UNABLE:
        return answer.result
    if answer.is_cut:
        return Result(UNDECIDED, LISTING_TOO_LONG)
    if "acknowledged" not in check:
        return Result(NOTHING)
    return compare_ids(answer.text, **check["acknowledged"])


def of_command(ended: Ended, violated_status: Optional[int], ignores_zero: bool = False) -> Result:
    """Return the result of a command. With `ignores_zero`, a count of 0 is nothing. Pure."""
    output = ended.output.strip()
    size = size_of(output, ended.lines)
    if violated_status and ended.status == violated_status:
        return Result(FOUND, f"{_shortened(output)}\n{ended.errors}".strip() or ended.words, size)
    # A pipeline has the status of its last command, so only the errors show that an earlier one has failed.
    if ended.status != 0 or (ended.errors.strip() and not violated_status):
        return Result(UNABLE, _error_of(ended), may_be_violation=ended.status is not None)
    if violated_status or not output or (ignores_zero and is_none(output)):
        return Result(NOTHING)
    return Result(FOUND, _shortened(output), size)


def _error_of(ended: Ended) -> str:
    """Describe a command's error with both of its streams: either may hold a violation."""
    cause = ended.cause or (f"exit status {ended.status}" if ended.status else "it wrote to standard error")
    output = _shortened(ended.output.strip(), MAX_ERROR_PART)
    last_error = ended.errors.strip().rpartition("\n")[2][-MAX_ERROR_PART:]
    text = "\n".join(filter(None, [output, last_error]))
    return f"{cause}: {text}" if text else cause


def of_rows(program: str, ended: Ended, ignores_zero: bool = False) -> Result:
    """Return the result of a query; the rows of all its statements count. Pure."""
    if ended.status != 0:
        return Result(UNABLE, " ".join(ended.errors.split()) or ended.words)
    tables = tables_in(program, ended.output)
    if not tables:
        return Result(UNABLE, NO_QUERY_RAN)
    tables = [table for table in tables if table.size and not (ignores_zero and _counts_none(table))]
    if not tables:
        return Result(NOTHING)
    size = sum(table.size for table in tables)
    kept_lines = ended.output.count("\n")
    if program != PSQL and ended.lines > kept_lines > 0:  # the middle was cut out, and XML has no totals
        size = size * ended.lines // kept_lines
    lines = ["|".join(row) for table in tables for row in (table.header, *table.rows)]
    return Result(FOUND, _shortened("\n".join(lines).strip()) or f"rows without columns: {size}", size)


def _counts_none(table: Table) -> bool:
    return bool(table.rows) and all(is_none(value) for row in table.rows for value in row)


def of_response(status: int, body: str, violated_status: Optional[int], ignores_zero: bool = False) -> Result:
    """Return the result of a request. Pure."""
    body = body.strip()
    shown = body[:MOST_OUTPUT]
    size = size_of(body, len(body.splitlines()))
    if status == violated_status:
        return Result(FOUND, shown or f"status {status}", size)
    if status // 100 != 2:
        return Result(UNABLE, f"status {status} {shown[:200]}".strip(), may_be_violation=True)
    if (
        violated_status
        or "".join(body.split()) in ("", "[]", "{}", "null")
        or (ignores_zero and is_none(body))
    ):
        return Result(NOTHING)
    return Result(FOUND, shown, size)


def _shortened(text: str, limit: int = MOST_OUTPUT) -> str:
    """Return the start and the end of a long text."""
    if len(text) <= limit:
        return text
    return f"{text[: limit // 2 - 5]}\n...\n{text[-(limit // 2) :]}"


def _get(check: Check, address: str, max_bytes: int) -> tuple[int, bytes]:
    """Send a request to this node's own server."""
    url, deadline_s, body = check["http"], time.monotonic() + check["timeout_s"], b""
    with contextlib.closing(http.client.HTTPConnection(address, url["port"], check["timeout_s"])) as server:
        server.request("GET", url["path"], headers={"Host": url["host"]})
        response = server.getresponse()
        while len(body) < max_bytes and (piece := response.read1(2**16)):
            body += piece
            if time.monotonic() > deadline_s:
                raise TimeoutError("timed out")
        if response.length and len(body) < max_bytes:
            raise ConnectionError("the answer is incomplete")
        return response.status, body


def _query(check: Check, system: str) -> tuple[list[str], dict[str, str]]:
    spec = spec_of(system)
    given = dict(spec["environment"]) if spec else {}
    for name in [name for name in given if name.startswith(PREFIXES) and name.endswith("_FILE")]:
        ended = execute(system, ["cat", given[name]], {}, check["timeout_s"])
        given[name.removesuffix("_FILE")] = ended.output.rstrip("\n")
    for program in PROGRAMS:
        paths = (root.resolve(f"{folder}/{program}") for folder in given.get("PATH", PATH).split(":"))
        if any(path.is_file() for path in paths) if spec else shutil.which(program):
            return sql_command(program, check, given, password_environment(check).get(PASSWORD, ""))
    raise RuntimeError(f"it has none of the programs {', '.join(PROGRAMS)}")
