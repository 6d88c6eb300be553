# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Take the known secrets out of an outcome before it leaves its lab, as a diagnosis quotes the hosts."""

from __future__ import annotations

import json
from typing import Any

from pydantic import ValidationError

from ..inputs.known_secrets import known_secrets
from ..strategy.outcome import Outcome

NAMES = {"site": {"site_map", "connections", "holders", "roles"}, "search": True, "machine": True}
"""These parts only name what the site has, and later episodes depend on those names."""


def without_secrets(outcome: Outcome) -> Outcome:
    """Return an outcome without them. A field that must be a name, such as a fix's unit, keeps its name."""
    original = outcome.model_dump(mode="json", exclude=NAMES)  # type: ignore[arg-type]
    hidden = known_secrets().within(json.dumps(original)).hide_in_data(original)
    if hidden == original:
        return outcome
    try:
        clean = Outcome.model_validate(hidden)
    except ValidationError as error:
        for problem in error.errors():
            hidden = _with_original(hidden, original, problem["loc"])
        clean = Outcome.model_validate(hidden)
    site = outcome.site.model_copy(update={key: getattr(clean.site, key) for key in original["site"]})
    return clean.model_copy(update={"site": site, "search": outcome.search, "machine": outcome.machine})


def _with_original(hidden: Any, original: Any, place: tuple[int | str, ...]) -> Any:
    """Return data with the original value at a place, or at the nearest one above it that both have."""
    if not place:
        return original
    try:
        hidden[place[0]] = _with_original(hidden[place[0]], original[place[0]], place[1:])
    except LookupError, TypeError:
        return original
    return hidden
