# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The values that several parts of a plan share: times, names and bounds."""

from __future__ import annotations

from typing import Annotated, Any

from pydantic import Field

from ..inputs.fields import Figure, Strict

Seconds = Annotated[float, Field(ge=0, le=365 * 24 * 3600)]
Name = Annotated[str, Field(pattern=r"^[^/\x00-\x1f]{1,255}$")]
"""The name of a host or a scenario, which becomes part of paths."""


def value_words(value: Any) -> str:
    """Return a state's value as readable text."""
    if isinstance(value, bool):
        return str(value).lower()
    return f"{value:g}" if isinstance(value, float) else f"{value}"


class Bounded(Strict):
    """A value that must be equal to something, or above or below a limit."""

    is_: Annotated[Any, Field(alias="is")] = None
    above: Figure = None
    below: Figure = None
    at_most: Figure = None
    at_least: Figure = None

    @property
    def bounds(self) -> dict[str, Any]:
        """The bounds that are set, by their names in the plan."""
        return self.model_dump(by_alias=True, exclude_none=True, include=set(Bounded.model_fields))

    @property
    def bound_words(self) -> str:
        """The bound in words, such as ``is true`` or ``at least 3``."""
        return " and ".join(
            f"{key.replace('_', ' ')} {value_words(bound)}" for key, bound in self.bounds.items()
        )
