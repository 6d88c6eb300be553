# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the forms in a scenario's conditions that are accepted, but may not mean what their author thinks."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ...module_utils.mistake import Mistake
from ...module_utils.quantities import as_number
from .conditions import Condition
from .short_forms import SHORT_FORMS

# Keys that narrow a fault, and what it affects without them.
WHEN_EMPTY = {
    "nodes": "all nodes",
    "peers": "all other nodes",
    "ports": "all ports",
    "protocol": "all protocols",
    "unit": "all services of the node's systems",
}


def surprises(written: Any, conditions: list[Condition]) -> Iterator[Mistake]:
    """Yield a warning for each such form; `written` is the file's value that `conditions` was read from."""
    entries = enumerate(written) if isinstance(written, list) else [(None, written)]
    for (place, entry), condition in zip(entries, conditions, strict=False):
        key = "conditions" if place is None else f"conditions[{place}]"
        for short in SHORT_FORMS.keys() & entry.keys():
            key, entry = f"{key}.{short}", entry[short]
            yield from (warning.under(key) for warning in _bare_times(entry))
        yield from (warning.under(key) for warning in _empty_keys(entry, condition))


def _bare_times(entry: Mapping[str, Any]) -> Iterator[Mistake]:
    """Yield the times that may be meant as seconds; multiples of 1000 are meant as milliseconds."""
    for key in ("at", "for", "interval"):
        number = as_number(entry.get(key))
        if isinstance(number, (int, float)) and number % 1000:
            yield Mistake(key, f"{number} means {number} ms; write {number}s for seconds, or {number}ms")


def _empty_keys(entry: Mapping[str, Any], condition: Condition) -> Iterator[Mistake]:
    params = condition.params
    replaced = {
        "nodes": condition.targets or condition.kind.names_nodes(params),
        "peers": params.get("groups") or params.get("shape"),
        "protocol": params.get("ports"),
        "unit": params.get("pattern"),
    }
    for key, meaning in WHEN_EMPTY.items():
        if key in entry and entry[key] is None and not replaced.get(key):
            yield Mistake(key, f"is empty, which means {meaning}; give a value, or remove the key")
