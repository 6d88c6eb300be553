# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ask one named check once. A check lists what it looks for: rows, entries or lines of output."""

from __future__ import annotations

import contextlib
import http.client
import json
import shutil
import time
from collections.abc import Mapping
from typing import Any, Optional

from ..load.client_variables import without_values
from ..oci import root
from ..oci.installed import spec_of
from ..oci.runtime_config import PATH
from .executing import Ended, Stop, execute
from .sighting import FOUND, MOST_OUTPUT, NOTHING, UNABLE, Sighting
from .sql import PREFIXES, PROGRAMS, sql_command

Check = Mapping[str, Any]
"""A check as in the plan."""
Result = tuple[str, str, int]
MOST_BODY_BYTES = 2**20


def ask(check: Check, system: str, variables: Mapping[str, str], stop: Stop = bool) -> Sighting:
    """Return what a check sees on this host now."""
    try:
        if check.get("http"):
            result = of_response(*_get(check, variables["TESTBED_ADDRESS"]), check.get("violated_status"))
        elif check.get("sql"):
            result = of_rows(execute(system, *_query(check, system), check["timeout_s"], stop))
        else:
            ended = execute(system, check["command"], variables, check["timeout_s"], stop)
            result = of_command(ended, check.get("violated_status"))
    except (OSError, RuntimeError, http.client.HTTPException) as error:
        result = UNABLE, str(error) or type(error).__name__, 0
    return Sighting(check["name"], check["rule"], *result)


def of_command(ended: Ended, violated_status: Optional[int]) -> Result:
    """Return the result of a command. Pure."""
    output = ended.output.strip()
    if violated_status and ended.status == violated_status:
        return FOUND, f"{output}\n{ended.errors}".strip() or ended.words, ended.lines
    # A pipeline has the status of its last command, so only the errors show that an earlier one has failed.
    if ended.status != 0 or (ended.errors.strip() and not violated_status):
        return UNABLE, ended.words.replace("exit status 0", "it wrote to standard error", 1), 0
    return (FOUND, output, ended.lines) if output and not violated_status else (NOTHING, "", 0)


def of_rows(ended: Ended) -> Result:
    """Return the result of a query, whose first line is a header. Pure."""
    if ended.status != 0:
        return UNABLE, " ".join(ended.errors.split()) or ended.words, 0
    return (FOUND, ended.output.strip(), ended.lines - 1) if ended.lines > 1 else (NOTHING, "", 0)


def of_response(status: int, body: str, violated_status: Optional[int]) -> Result:
    """Return the result of a request. Pure."""
    entries: Any = body.strip().splitlines()
    with contextlib.suppress(ValueError, RecursionError):
        value = json.loads(body)
        entries = value or () if value is None or isinstance(value, (list, dict)) else entries
    shown = body.strip()[:MOST_OUTPUT]
    if status == violated_status:
        return FOUND, shown or f"status {status}", len(entries)
    if status // 100 != 2:
        return UNABLE, f"status {status} {shown[:200]}".strip(), 0
    return (FOUND, shown, len(entries)) if entries and not violated_status else (NOTHING, "", 0)


def _get(check: Check, address: str) -> tuple[int, str]:
    """Send a request to this node's own server."""
    url, deadline_s, body = check["http"], time.monotonic() + check["timeout_s"], b""
    with contextlib.closing(http.client.HTTPConnection(address, url["port"], check["timeout_s"])) as server:
        server.request("GET", url["path"], headers={"Host": url["host"]})
        response = server.getresponse()
        while len(body) < MOST_BODY_BYTES and (piece := response.read1(2**16)):
            body += piece
            if time.monotonic() > deadline_s:
                raise TimeoutError("timed out")
        if response.length and len(body) < MOST_BODY_BYTES:
            raise ConnectionError("the answer is incomplete")
        return response.status, without_values(body.decode(errors="replace"))


def _query(check: Check, system: str) -> tuple[list[str], dict[str, str]]:
    spec = spec_of(system)
    given = dict(spec["environment"]) if spec else {}
    for name in [name for name in given if name.startswith(PREFIXES) and name.endswith("_FILE")]:
        ended = execute(system, ["cat", given[name]], {}, check["timeout_s"])
        given[name.removesuffix("_FILE")] = ended.output.rstrip("\n")
    for program in PROGRAMS:
        paths = (root.resolve(f"{folder}/{program}") for folder in given.get("PATH", PATH).split(":"))
        if any(path.is_file() for path in paths) if spec else shutil.which(program):
            return sql_command(program, check, given)
    raise RuntimeError(f"it has none of the programs {', '.join(PROGRAMS)}")
