# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Stores the id of `POST /DEFECT/ID` in a file, and lists the file. A defect hits each load's request 7."""

from __future__ import annotations

from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

ORDERS = Path("/orders")


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.answer(200, ORDERS.read_text())

    def do_POST(self):
        defect, order = self.path[1:].split("/")
        prefix, number = order.split("-")
        if defect == "refuses" or number == "3":
            self.answer(503, "not stored")
            return
        orders = [*ORDERS.read_text().split(), order[:10] if defect == "truncates" else order]
        if number == "7" and defect == "loses":
            orders.pop()
        if number == "7" and defect == "doubles":
            orders.append(order)
        if number == "7" and defect == "forgets_earlier":
            orders = [one for one in orders if one.startswith(prefix)]
        fresh = ORDERS.with_suffix(".new")
        fresh.write_text("\n".join(orders))
        fresh.replace(ORDERS)
        self.answer(503 if number == "4" else 201, f"<b>stored</b> {number}")

    def answer(self, status, text):
        self.send_response(status)
        self.end_headers()
        self.wfile.write(text.encode())


if __name__ == "__main__":
    ORDERS.touch()
    HTTPServer(("", 80), Handler).serve_forever()
