# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Put the parts of a URL that a plan hides back into a load, on the host that sends it."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from .client_variables import variable


def with_hidden_parts(parts: Mapping[str, Any]) -> dict[str, Any]:
    """Return a `store` or a `request` of a plan as its URL has it; raises LookupError."""
    whole = dict(parts)
    if name := whole.pop("hidden_variable", ""):
        whole.update(json.loads(variable(name)))
    return whole


def with_whole_url(load: Mapping[str, Any]) -> dict[str, Any]:
    """Return a generator's load with the hidden parts of its store or its request."""
    return {
        key: with_hidden_parts(part) if key in ("store", "request") else part for key, part in load.items()
    }
