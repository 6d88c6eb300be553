# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Notes on a validator about the forms that it accepts, for the manual and the editors' schemas.

They do not change what it accepts.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from pydantic import WithJsonSchema

from ...module_utils.values import Described, Schema, described, parse_duration, schema_of
from ...module_utils.words import duration

TEXT = {"type": "string"}
TEXTS = {"type": "array", "items": TEXT}


def allows(words: str, schema: Schema | None = None) -> Callable[[Described], Described]:
    """Return a decorator that names what a validator accepts; a `schema` replaces that of its field."""
    return described({**(schema or {}), "title": words})


def also_takes[Validator: Callable[..., Any]](*json_types: str) -> Callable[[Validator], Validator]:
    """Return a decorator for a validator that converts values of further types, such as a short form."""

    def note(validator: Validator) -> Validator:
        validator.__dict__["further_types"] = json_types
        return validator

    return note


def durations(shortest_s: float, longest_s: float) -> WithJsonSchema:
    """Return the note for a `Duration` that a validator holds to a range."""
    start = f"from {duration(shortest_s)}" if shortest_s else "up"
    return WithJsonSchema(
        {**schema_of(parse_duration), "title": f"duration {start} to {duration(longest_s)}"}
    )
