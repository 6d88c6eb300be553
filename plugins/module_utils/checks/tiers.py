# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""This node's part of the systems that have tiers. The controller sends it at each deployment and run."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Optional, TypedDict

from ..linux.files import read_json, write_json
from ..paths import TIERS


class OwnPart(TypedDict, total=False):
    """The units that must run on this node, its `managed` ones, and whether the client talks to it."""

    units: list[str]
    managed: list[str]
    serves: bool


def own_part(system: str) -> Optional[OwnPart]:
    """Return this node's part of a system; None if the system has no tiers."""
    parts: dict[str, OwnPart] = read_json(TIERS) or {}
    return parts.get(system)


def store(parts: Mapping[str, OwnPart]) -> None:
    """Keep the parts of all systems, also over a power cut."""
    if (read_json(TIERS) or {}) != parts:
        TIERS.parent.mkdir(parents=True, exist_ok=True)
        write_json(TIERS, parts, durable=True)
