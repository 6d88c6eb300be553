# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A server that counts its starts and requests. The path of a request names the bug that it shows."""

from __future__ import annotations

import json
import os
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from antithesis.assertions import always

STARTS = Path("/tmp/starts")
with STARTS.open("a", encoding="ascii") as starts:
    starts.write("x")
RESTARTS = STARTS.stat().st_size - 1
BEGAN_S = time.monotonic()
backlog = []
orders = []


def report(file, message, holds):
    fields = {"message": message, "assert_type": "always", "must_hit": True, "hit": True, "condition": holds}
    file.write(json.dumps({"antithesis_assert": fields}) + "\n")


def order(bug):
    """Assert in three ways: with the SDK for Python, without an SDK, and as the one for C++ does."""
    always(bug != "broken", "the SDK is heard", {})
    with Path(os.environ["ANTITHESIS_OUTPUT_DIR"], "sdk.jsonl").open("a", encoding="ascii") as file:
        report(file, "a program without an SDK is heard", bug != "broken")
    mode = "w" if bug == "buffered" else "a"
    with Path(os.environ["ANTITHESIS_SDK_LOCAL_OUTPUT"]).open(mode, encoding="ascii") as file:
        os.fchmod(file.fileno(), 0o644)
        if bug != "buffered":
            report(file, "a user other than root is heard", bug != "broken")
    if bug == "passing":
        orders.append(bug)
    if bug == "backlog":
        backlog[:] = range(320)
    return 500 if bug == "broken" and RESTARTS and time.monotonic() > BEGAN_S + 2 else 200


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        status, body = 200, {"restarts": RESTARTS}
        if self.path == "/unpaid":
            del backlog[:25]
            body = {"unpaid": backlog} if backlog else {}
        elif self.path == "/twice":
            body = {"twice": 10 < len(orders) < 45}
        elif self.path == "/retries":
            body = {"retries": []}
        elif self.path != "/restarts":
            status = order(self.path[1:])
        self.send_response_only(status)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())


ThreadingHTTPServer(("", 80), Handler).serve_forever()
