# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The placeholders in the operations of a ready-made client, such as `$key`."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from typing import Any, Callable

PLACEHOLDER = re.compile(r"\$(\$|key|flat_key|value|filler|[1-3])")


def parts_of(key: str, value: Any) -> dict[str, Any]:
    """Return the placeholders that stand for a key, a value and its items."""
    items = enumerate(value, 1) if isinstance(value, (list, tuple)) else ()
    return {"$": "$", "key": key, "value": value, **{str(place): item for place, item in items}}


def as_text(value: Any) -> str:
    """Return a text as it is, and anything else as JSON."""
    return value if isinstance(value, str) else json.dumps(value)


def filled(template: Any, arguments: Mapping[str, Any], quote: Callable[[str], str] = str) -> Any:
    """Replace the placeholders in a template; one that stands alone keeps its type."""
    if isinstance(template, dict):
        return {filled(name, arguments): filled(item, arguments) for name, item in template.items()}
    if isinstance(template, list):
        return [filled(item, arguments) for item in template]
    if not isinstance(template, str):
        return template
    if PLACEHOLDER.fullmatch(template):
        return arguments[template[1:]]
    return PLACEHOLDER.sub(lambda match: quote(as_text(arguments[match[1]])), template)
