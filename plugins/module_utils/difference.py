# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Say how the value that one node holds for a key differs from that of the others. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from typing import Any, NamedTuple

from .words import counted, printable

SHOWN_ELEMENTS = 3
LONGEST_VALUE = 60


class Difference(NamedTuple):
    """`size` ranks the keys of one workload; `words` follow the name of the node."""

    size: int
    words: str


def difference(value: Any, expected: Any) -> Difference:
    """Compare two unequal answers to a final read, of any workload."""
    parts = _parts(value)
    expected_parts = _parts(expected)
    if parts.keys() == expected_parts.keys() and parts != expected_parts:
        return _of_parts(parts, expected_parts)
    if isinstance(value, list) and isinstance(expected, list):
        return _of_lists(value, expected)
    size = abs(value - expected) if isinstance(value, int) and isinstance(expected, int) else 1
    return Difference(size, f"had {_short(value)} instead of {_short(expected)}")


def _parts(value: Any) -> Mapping[str, Any]:
    """Return the accounts of a bank, or what the steps of a transaction have read; else nothing."""
    if isinstance(value, dict):
        return value
    if isinstance(value, list) and all(isinstance(step, list) and len(step) == 3 for step in value):
        return {str(name): held for _f, name, held in value}
    return {}


def _of_parts(parts: Mapping[str, Any], expected: Mapping[str, Any]) -> Difference:
    by_name = {
        name: difference(held, expected[name]) for name, held in parts.items() if held != expected[name]
    }
    worst = max(by_name, key=lambda name: by_name[name].size)
    return Difference(sum(part.size for part in by_name.values()), f"{by_name[worst].words} in {worst}")


def _of_lists(value: list[Any], expected: list[Any]) -> Difference:
    held = Counter(map(str, value))
    due = Counter(map(str, expected))
    missing = list((due - held).elements())
    extra = list((held - due).elements())
    clauses = []
    if missing:
        clauses.append(f"lacked {len(missing)} of {counted(len(expected), 'element')} ({_first(missing)})")
    if extra:
        clauses.append(f"had {len(extra)} more ({_first(extra)})")
    return Difference(len(missing) + len(extra), " and ".join(clauses) or "had the elements in another order")


def _first(elements: list[str]) -> str:
    shown = ", ".join(map(_short, elements[:SHOWN_ELEMENTS]))
    return f"{shown}, …" if elements[SHOWN_ELEMENTS:] else shown


def _short(value: Any) -> str:
    return "nothing" if value is None else printable(value, LONGEST_VALUE)
