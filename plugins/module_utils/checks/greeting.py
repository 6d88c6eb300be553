# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the greeting of a server that speaks first, as those for mail do."""

from __future__ import annotations

from .http_answer import HttpAnswer, Reading


class Greeting(HttpAnswer):
    """The first line that a server sends, in the place of an answer to a request."""

    def __init__(self, wanted: bytes):
        super().__init__("GET", wanted)

    def _read(self, method: str) -> Reading[None]:
        line = yield from self._read_line()
        self.status = 200
        self.has_wanted_text = self._wanted in line
