# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The types and sizes of a URL's successful answers. An error page with status 200 shows in them. Pure."""

from __future__ import annotations

import math
from typing import Any

from .http_answer import HttpAnswer

MAX_SHAPES = 200
SIZE_STEP = 1.1
"""Sizes within this factor share an entry."""


class AnswerShapes:
    """Counts the answers of each content type and size, and notes when the first came."""

    def __init__(self) -> None:
        self._by_key: dict[tuple[str, int], dict[str, Any]] = {}

    def add(self, answer: HttpAnswer, at_s: float) -> None:
        """Count an answer."""
        content_type = answer.headers.get("content-type", "").partition(";")[0].strip().lower()[:100]
        key = (content_type, round(math.log(answer.size + 1, SIZE_STEP)))
        if key in self._by_key:
            self._by_key[key]["count"] += 1
        elif len(self._by_key) < MAX_SHAPES:
            self._by_key[key] = {
                "type": content_type,
                "size": answer.size,
                "first_s": round(at_s, 3),
                "count": 1,
            }

    @property
    def entries(self) -> list[dict[str, Any]]:
        """The shapes, for the generator's summary."""
        return list(self._by_key.values())
