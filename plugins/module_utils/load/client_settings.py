# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How a scenario's client options change the settings of a ready-made client (docs/reference/clients.md)."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

from ..oci.installed import spec_of

FRAMING_HEADERS = ("content-length", "transfer-encoding")
"""Headers that a user cannot set, as the HTTP client decides where a body ends."""
PROGRAM = "the client program"
"""The start of each error that a client program has caused itself."""
REPLACED = ("tls", "login")
"""Mappings that an option replaces as a whole."""


def with_options(
    settings: Mapping[str, Any], options: Mapping[str, Any], settable: Collection[str]
) -> dict[str, Any]:
    """Return the settings after each option that is `settable` has been applied."""
    old = {**settings, **dict.fromkeys(REPLACED)}
    return {**settings, **{key: _merged(old[key], options[key]) for key in options if key in settable}}


def _merged(old: Any, new: Any) -> Any:
    """Return the new value. Mappings are merged by name, whatever its case; null removes an entry."""
    if not (isinstance(old, dict) and isinstance(new, dict)):
        return new
    replaced = {str(name).lower() for name in new}
    kept = {name: value for name, value in old.items() if name.lower() not in replaced}
    return {**kept, **{name: value for name, value in new.items() if value is not None}}


def own_server(system: str) -> dict[str, str]:
    """Return the endpoint of this node's own server. One in a container often does not listen on loopback."""
    spec = spec_of(system)
    return {"own": spec["address"] if spec else "127.0.0.1"}
