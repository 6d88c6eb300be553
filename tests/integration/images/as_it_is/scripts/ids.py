# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Answer each request with a new id, and log whether the alias of a link resolves."""

from __future__ import annotations

import json
import uuid
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path


class Ids(BaseHTTPRequestHandler):
    def do_GET(self):
        print("knows database:", "database" in Path("/etc/hosts").read_text(), flush=True)
        body = json.dumps({"id": str(uuid.uuid4())})
        self.wfile.write(f"HTTP/1.0 200 OK\r\nConnection: close\r\n\r\n{body}".encode())


HTTPServer(("", 80), Ids).serve_forever()
